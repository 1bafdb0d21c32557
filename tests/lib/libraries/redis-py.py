# SPDX-License-Identifier: BSD-2-Clause
"""See test_libraries.py."""

import json
import sys
import time

import redis

address, role, options = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
if "socket_keepalive_options" in options:
    options["socket_keepalive_options"] = dict(options["socket_keepalive_options"])
client = redis.Redis(address, **options)
for _ in range(3000):
    try:
        if role == "writer":
            print("ok", client.incr("redis-py"), flush=True)
        else:
            subscription = client.pubsub()
            subscription.subscribe("redis-py")
            for message in subscription.listen():
                print("ok", message["type"], flush=True)
    except redis.RedisError as error:
        print("error", repr(error), flush=True)
    time.sleep(0.1)

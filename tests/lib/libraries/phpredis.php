<?php
// SPDX-License-Identifier: BSD-2-Clause
// See test_libraries.py.
[, $address, $role, $json] = $argv;
for ($i = 0; $i < 3000; $i++) {
    try {
        if (!isset($client)) {
            $client = new Redis();
            $client->connect($address);
            foreach (json_decode($json, true) as $name => $value)
                $client->setOption(constant("Redis::$name"), $value);
        }
        if ($role == "writer")
            echo "ok ", $client->incr("phpredis"), "\n";
        else
            $client->subscribe(["phpredis"], function () {});
    } catch (RedisException $error) {
        echo "error ", $error->getMessage(), "\n";
        unset($client);
    }
    usleep(100000);
}

# SPDX-License-Identifier: BSD-2-Clause
"""A real keepalived that manages the VIPs on the hosts of debians(), as before a migration."""

from netns import eventually
from servers import REDIS_PASSWORD, write

VIP, OTHER_VIP = "10.77.0.50", "10.77.0.51"

# The usual setup: the master's host gets a higher priority, and any other host takes the address if that one stops.
KEEPALIVED = """
vrrp_script master_{port} {{
    script "/etc/keepalived/is-master {port}"
    interval 1
    timeout 10
    fall 3
    weight 50
}}
vrrp_instance redis_{port} {{
    interface eth0
    virtual_router_id {router}
    priority {priority}
    virtual_ipaddress {{
        {vip}
    }}
    track_script {{
        master_{port}
    }}
}}
"""


def check_script(host, answer="master"):
    write(host.path("/etc/keepalived/is-master"), f"#!/bin/sh\nREDISCLI_AUTH={REDIS_PASSWORD} redis-cli -p $1 role | grep -qx {answer}\n", mode=0o755)


def start_keepalived(c, hosts, masters):
    """masters: the host of each instance's master."""
    for number, host in enumerate(hosts.values()):
        check_script(host)
        write(host.path("/etc/keepalived/keepalived.conf"), "include conf.d/*.conf\n")
        for instance in c.instances:
            write(host.path(f"/etc/keepalived/conf.d/{instance.name}.conf"),
                  KEEPALIVED.format(port=instance.port, router=instance.port % 100, priority=100 + number, vip=instance.vips[0]))
    # One host first: a keepalived that gives way to a higher priority does so only after the other has added the address.
    first = masters[0]
    hosts[first].sh("systemctl enable --now keepalived")
    eventually(lambda: c.holders(VIP) == {first}, "keepalived has the VIP", patience=60)
    for instance, master in zip(c.instances, masters):
        if master != first:
            c.observer.excuse(master, instance.vips[0], "keepalived preempts")
    for host in hosts.values():
        host.sh("systemctl enable --now keepalived")
    eventually(lambda: [c.holders(i.vips[0]) for i in c.instances] == [{m} for m in masters], "each VIP is at its master", patience=60)


def managers(c, hosts):
    """Returns each different state of the hosts: whether keepalived is enabled and active, and svipd's observe and maintenance."""
    return {(*host.sh("systemctl is-enabled keepalived || :; systemctl is-active keepalived || :").split(),
             *(c.status(name)[key] for key in ("observe", "maintenance"))) for name, host in hosts.items()}


DRY_RUN, SWITCHED = {("enabled", "active", True, False)}, {("disabled", "inactive", False, False)}

---
# Required, without a default:
#   svipd_address   for each host: the IP address by which Sentinel knows its Redis; behind NAT,
#                   an address of its own
#   svipd_package   a .deb or .rpm file on the control node
#   svipd_cluster   a name for the cluster
#   svipd_key       the line that "svipctl keygen" or "openssl rand -hex 32" prints
#   svipd_vips      for each master's name, the settings of its vip block

# All hosts of the cluster, also in a run with --limit.
svipd_hosts: "{{ groups['redis'] }}"
svipd_nodes: "{{ svipd_hosts | map('extract', hostvars, 'svipd_address') | list }}"
# The default port is 26379.
svipd_sentinels: "{{ svipd_nodes }}"

# Leave these empty for no password and the default user.
svipd_redis_password: ""
svipd_redis_user: ""
svipd_sentinel_password: ""
svipd_sentinel_user: ""

# Further settings of svipd.conf(5), for example { lease: 1s, tls: { ca-file: /etc/redis/ca.crt } }.
# auto-failover is on unless it is set here. { observe: true } begins a dry run, which cutover.yml ends.
svipd_settings: {}

# Whether to accept a new VIP although another machine answers for it, as in a network that answers for every address.
svipd_allow_used_address: false

# How long "svipctl wait-ready" may take, in seconds. Allow more than a full resync of your data needs.
svipd_ready_timeout: 300
# Turn this off for a cluster that cannot be ready, such as two hosts with two Sentinels.
svipd_wait_ready: true

# Whether to run "apt-get update" before a package is installed, so that apt finds the libraries that svipd needs.
svipd_update_cache: true

# A package from ./bootstrap rpm is not signed. While this is false, dnf checks the signatures of its dependencies only.
svipd_rpm_signed: false

# Whether the holder keeps the VIP as a static address when svipd is removed.
svipd_keep_address: true

# keepalived's configuration, for cutover.yml and rollback.yml. They only read it.
svipd_keepalived_conf: /etc/keepalived/keepalived.conf
# Whether cutover.yml may stop a keepalived that manages other addresses, too. Those addresses then disappear.
svipd_keepalived_drop_others: false

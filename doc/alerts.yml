# SPDX-License-Identifier: BSD-2-Clause
# Prometheus alerts for the metrics in SCRIPTING.md. Each cluster needs its own job, whose name begins with "svipd".
# "for" spans several scrapes, because nodes are scraped at different times and a move may look like two holders or none.
# To make each runbook_url work in notifications, see "Monitoring" in OPERATE.md.
groups:
  - name: svipd
    rules:
      - alert: SvipdNoHolder
        expr: sum by (job, vip) (svipd_vip_held) == 0 unless on (job) min by (job) (svipd_observe) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No node holds the addresses of {{ $labels.vip }}"
          description: "Clients cannot reach this Redis. Run on any node: svipctl status {{ $labels.vip }}"
          runbook_url: "RUNBOOK.md#svipdnoholder"
      - alert: SvipdWritesRefused
        # One alert for each master. The rules below leave out its symptoms.
        expr: min by (job, vip) (svipd_vip_writable) == 0 unless on (job, vip) ALERTS{alertname="SvipdNoHolder"}
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The master {{ $labels.vip }} refuses writes"
          description: "Clients can only read. For the cause and the next step, run on any node: svipctl status {{ $labels.vip }}"
          runbook_url: "RUNBOOK.md#the-master-refuses-writes"
      - alert: SvipdAllDown
        # SvipdNoHolder cannot fire without any series. The second line covers targets that service discovery has dropped,
        # and the third a cluster that shares its job with another.
        expr: max by (job) (up{job=~"svipd.*"}) == 0
          or (count by (job) (last_over_time(svipd_build_info[1d]) unless on (instance, cluster) svipd_build_info) unless on (job) svipd_build_info)
          or on (job) (count by (job, cluster) (last_over_time(svipd_build_info[1d]) and on (job, instance) up == 0) unless on (job, cluster) svipd_build_info)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ or $labels.cluster $labels.job }} can be scraped"
          description: "If all hosts are off, or svipd runs on none, clients cannot reach Redis. After a power cut, boot all hosts together, and run on one: svipctl wait-ready 300"
          runbook_url: "RUNBOOK.md#svipdalldown"
      - alert: SvipdTwoHolders
        expr: sum by (job, vip) (svipd_vip_held) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes hold the addresses of {{ $labels.vip }}"
          description: "Split brain. LIMITS.md lists the possible causes. To see which host is the master, run: svipctl sentinels"
          runbook_url: "RUNBOOK.md#svipdtwoholders"
      - alert: SvipdHostDown
        # One alert for a dead host: the rules below leave out its symptoms. A node that is cut off sees all others as
        # down, so a host whose svipd can be scraped is left out; it is then reported by SvipdPeerSilent.
        expr: max by (job, peer) (svipd_peer_host_down) == 1 unless on (job, peer) label_replace(svipd_build_info, "peer", "$1", "node", "(.*)")
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Host {{ $labels.peer }} is down"
          description: "Neither its svipd nor its Sentinel or Redis responds. Run on another node: svipctl status"
          runbook_url: "RUNBOOK.md#svipdhostdown"
      - alert: SvipdCause
        # The problems from svipctl health, with their severity.
        # The causes that are excluded here have their own alerts.
        expr: svipd_problems{severity!="note",cause!~"maintenance|observe|host-down|certificate-expiry"} > 0
          unless (svipd_problems{cause=~"writes-(oom|misconf|min-replicas)|failover-command|clients"} and on (job) svipd_vip_writable == 0)
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} reports a problem: {{ $labels.cause }}"
          description: "For the next step, run on that node: svipctl status"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdDown
        expr: up{job=~"svipd.*"} == 0 unless on (job, instance) (last_over_time(svipd_build_info[1w]) and on (job, node) label_replace(svipd_peer_host_down == 1, "node", "$1", "peer", "(.*)"))
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "svipd on {{ $labels.instance }} cannot be scraped"
          description: "The host or svipd is down, or metrics-listen is not set. The node cannot acquire addresses while svipd is down. Run on that node: systemctl status svipd. If svipd does not start, run: svipd -t. If it runs, status 503 means that it hangs. Otherwise check the firewall, and admit only Prometheus."
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdNoQuorum
        expr: max by (job, instance) (svipd_vip_sentinels_fresh - svipd_vip_majority) < 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of the Sentinels"
          description: "It can hold addresses only with the consent of all other nodes. If all nodes raise this alert, no failover is possible. Start the Sentinels that are down, or repair the network. To see which are missing, run on that node: svipctl sentinels"
          runbook_url: "RUNBOOK.md#too-few-sentinels-answer"
      - alert: SvipdHeldByConsent
        expr: svipd_vip_held_by_consent == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} holds {{ $labels.vip }} by consent: no failover is possible"
          description: "No majority of the Sentinels confirms the master. Clients are served until any node fails. Run on that node: svipctl sentinels"
          runbook_url: "RUNBOOK.md#svipdheldbyconsent"
      - alert: SvipdFailoverNotReady
        expr: min by (job, vip) (svipd_vip_failover_ready) == 0 unless on (job) svipd_peer_host_down == 1 unless on (job, vip) svipd_vip_writable == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The next failover of {{ $labels.vip }} may not work"
          description: "For the obstacle and the next step, run on any node: svipctl status {{ $labels.vip }}"
          runbook_url: "RUNBOOK.md#svipdfailovernotready"
      - alert: SvipdFault
        expr: svipd_vip_state{state="fault"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is unable to hold {{ $labels.vip }}"
          description: "For example, its interface is down. Run on that node: svipctl why {{ $labels.vip }}. If the master is still there, run: svipctl handover {{ $labels.vip }}"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdSentinelDown
        expr: svipd_sentinel_up == 0 unless svipd_sentinel_host_down == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach the Sentinel {{ $labels.sentinel }}"
          description: "If another Sentinel fails, the majority may be lost. Run on that node: svipctl sentinels"
          runbook_url: "RUNBOOK.md#svipdsentineldown"
      - alert: SvipdPeerSilent
        expr: (svipd_peer_up == 0 or svipd_peer_two_way == 0) unless (svipd_peer_host_down == 1 unless on (job, peer) label_replace(svipd_build_info, "peer", "$1", "node", "(.*)"))
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} are not exchanging heartbeats"
          description: "svipd cannot move a master between them, so a crash or reboot can cost Sentinel's whole timeout. Run on that node: svipctl peers"
          runbook_url: "RUNBOOK.md#svipdpeersilent"
      - alert: SvipdConfigUnsafe
        expr: svipd_peer_config_unsafe == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot acquire addresses: {{ $labels.peer }} has a different configuration"
          description: "Sentinels, nodes, lease, fence, guard, clock-drift or addresses differ. Run on that node: svipctl config diff"
          runbook_url: "RUNBOOK.md#svipdconfigunsafe"
      - alert: SvipdConfigDiffers
        expr: svipd_peer_config_match == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} have different configurations"
          description: "Clients are served, but the nodes may behave differently in a failure. Run on that node: svipctl config diff. Distribute the correct file with: svipctl config apply FILE"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdConflict
        expr: increase(svipd_vip_conflicts_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Another host answers for an address of {{ $labels.vip }}"
          description: "On {{ $labels.instance }}: svipctl status {{ $labels.vip }} shows its MAC address."
          runbook_url: "RUNBOOK.md#svipdconflict"
      - alert: SvipdMovesOften
        # Each failover gives the holder a new epoch. A restart of svipd does not. Handovers and reboots do not count.
        expr: count_over_time((max by (job, vip) (svipd_vip_epoch and svipd_vip_held == 1 unless svipd_vip_last_move_planned == 1)
          != last_over_time(max by (job, vip) (svipd_vip_epoch and svipd_vip_held == 1)[30m:15s] offset 15s))[30m:15s]) > 3
        labels:
          severity: warning
        annotations:
          summary: "The addresses of {{ $labels.vip }} have moved {{ $value | humanize }} times in 30 minutes, apart from handovers"
          description: "Read the column WHY of: svipctl --cluster history {{ $labels.vip }}. To stop svipd's failovers while you investigate, run: svipctl auto-failover pause. Afterwards run: svipctl auto-failover resume"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdWritesLost
        expr: time() - max by (job, vip) (svipd_vip_last_loss_timestamp_seconds) < 3600
        labels:
          severity: critical
        annotations:
          summary: "A failover of {{ $labels.vip }} has lost writes, or promoted an unrelated Redis"
          description: "For how much, run on any node: svipctl history {{ $labels.vip }}"
          runbook_url: "RUNBOOK.md#svipdwriteslost"
      - alert: SvipdCertificateExpires
        expr: svipd_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A TLS certificate that {{ $labels.instance }} depends on expires within two weeks: {{ $labels.certificate }}"
          description: "After that, new connections fail, and failovers are slow or fail. For the next step, run on that node: svipctl status"
          runbook_url: "RUNBOOK.md#svipdcertificateexpires"
      - alert: SvipdBadKey
        expr: increase(svipd_heartbeats_refused_total{reason="bad-tag"}[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} receives heartbeats that fail authentication"
          description: "A node has a different key, another cluster has the same name, or heartbeats are being forged. Run on that node: svipctl status"
          runbook_url: "RUNBOOK.md#svipdbadkey"
      - alert: SvipdNotifyFails
        expr: increase(svipd_notify_runs_total{result!="done"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Notify scripts on {{ $labels.instance }}: {{ $labels.result }}"
          description: "The VIP is not affected. For their output, run on that node: journalctl -u svipd"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdSlowFence
        expr: svipd_build_info{fence="lifetime"} == 1
        for: 5m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} has no nftables: if it crashes, the VIP moves a few seconds later"
          description: "To see what the kernel lacks, run on that node: svipctl check"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdMaintenance
        expr: svipd_maintenance == 1
        for: 4h
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} is in maintenance and acquires no addresses"
          description: "If the work is done, run on that node: svipctl maintenance off"
          runbook_url: "RUNBOOK.md#start-here"
      - alert: SvipdObserve
        expr: svipd_observe == 1
        for: 4h
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} is in observe mode and acquires no addresses"
          description: "To end the dry run, follow \"The cutover by hand\" in MIGRATE.md"
          runbook_url: "RUNBOOK.md#start-here"

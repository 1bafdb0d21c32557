# SPDX-License-Identifier: BSD-2-Clause
# promtool test rules: each alert of doc/alerts.yml, and that a sound cluster and a move raise none.
rule_files:
  - ../../doc/alerts.yml
evaluation_interval: 15s
tests:
  - name: a sound cluster, and a move that two scrapes see as two holders
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="h1"}', values: '1x60' }
      # The Sentinels don't monitor b yet.
      - { series: 'svipd_vip_sentinels_fresh{job="svipd",instance="h1",vip="a"}', values: '2x60' }
      - { series: 'svipd_vip_sentinels_fresh{job="svipd",instance="h1",vip="b"}', values: '0x60' }
      - { series: 'svipd_vip_majority{job="svipd",instance="h1",vip="a"}', values: '2x60' }
      - { series: 'svipd_vip_majority{job="svipd",instance="h1",vip="b"}', values: '2x60' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="lease-runs",severity="warning"}', values: '_x18 1x2 _x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '1x20 0x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="a"}', values: '0x19 1x41' }
      - { series: 'svipd_vip_state{job="svipd",instance="h1",vip="a",state="fault"}', values: '0x60' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h1",vip="a"}', values: '0x20 1x40' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h2",vip="a"}', values: '0x19 1x41' }
      - { series: 'svipd_vip_conflicts_total{job="svipd",instance="h1",vip="a"}', values: '0x60' }
      - { series: 'svipd_sentinel_up{job="svipd",instance="h1",sentinel="s1:26379"}', values: '1x60' }
      - { series: 'svipd_peer_up{job="svipd",instance="h1",peer="10.0.0.12"}', values: '1x60' }
      - { series: 'svipd_peer_two_way{job="svipd",instance="h1",peer="10.0.0.12"}', values: '1x60' }
      - { series: 'svipd_peer_config_match{job="svipd",instance="h1",peer="10.0.0.12"}', values: '1x60' }
      - { series: 'svipd_peer_config_unsafe{job="svipd",instance="h1",peer="10.0.0.12"}', values: '0x60' }
      - { series: 'svipd_heartbeats_refused_total{job="svipd",instance="h1",reason="bad-tag"}', values: '0x60' }
      - { series: 'svipd_notify_runs_total{job="svipd",instance="h1",result="failed"}', values: '0x60' }
      - { series: 'svipd_build_info{job="svipd",instance="h1",fence="nftables"}', values: '1x60' }
      - { series: 'svipd_maintenance{job="svipd",instance="h1"}', values: '0x60' }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m15s
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
  - name: nobody holds, and on one node observe was forgotten
    interval: 15s
    input_series:
      - { series: 'svipd_observe{job="svipd",instance="h1"}', values: '0x44' }
      - { series: 'svipd_observe{job="svipd",instance="h2"}', values: '1x44' }
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '1x4 0x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="a"}', values: '0x44' }
    alert_rule_test:
      - alertname: SvipdNoHolder
        eval_time: 1m15s
      - alertname: SvipdNoHolder
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: svipd, vip: a }
            exp_annotations:
              summary: "No node holds the addresses of a"
              description: "Clients cannot reach this Redis. Run on any node: svipctl status a"
              runbook_url: "RUNBOOK.md#svipdnoholder"
  - name: a master that refuses writes is one alert, as soon as a missing VIP
    interval: 15s
    input_series:
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '1x84' }
      - { series: 'svipd_vip_writable{job="svipd",instance="h1",vip="a"}', values: '1x4 0x80' }
      - { series: 'svipd_vip_writable{job="svipd",instance="h2",vip="a"}', values: '1x4 0x80' }
      - { series: 'svipd_vip_failover_ready{job="svipd",instance="h1",vip="a"}', values: '1x4 0x80' }
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="writes-oom",severity="critical"}', values: '_x5 1x80' }
      - { series: 'svipd_problems{job="svipd",instance="h2",cause="clients",severity="critical"}', values: '_x5 1x80' }
      # b has no holder either, and in another cluster only the clients' probes fail.
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="b"}', values: '1x4 0x80' }
      - { series: 'svipd_vip_writable{job="svipd",instance="h1",vip="b"}', values: '1x4 0x80' }
      - { series: 'svipd_problems{job="svipd-2",instance="h4",cause="clients",severity="critical"}', values: '_x5 1x80' }
    alert_rule_test:
      - alertname: SvipdWritesRefused
        eval_time: 1m30s
      - alertname: SvipdWritesRefused
        eval_time: 1m45s
        exp_alerts:
          - exp_labels: { severity: critical, job: svipd, vip: a }
            exp_annotations:
              summary: "The master a refuses writes"
              description: "Clients can only read. For the cause and the next step, run on any node: svipctl status a"
              runbook_url: "RUNBOOK.md#the-master-refuses-writes"
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="SvipdWritesRefused",job="svipd"}', value: 1 }
          - { labels: '{alertname="SvipdNoHolder",job="svipd"}', value: 1 }
          - { labels: '{alertname="SvipdCause",job="svipd-2"}', value: 1 }
  - name: all hosts are off, and later they are no targets any more
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="h1"}', values: '1x4 0x20 stale' }
      - { series: 'up{job="svipd",instance="h2"}', values: '1x8 0x16 stale' }
      - { series: 'svipd_build_info{job="svipd",instance="h2"}', values: '1x8 stale' }
    alert_rule_test:
      - alertname: SvipdAllDown
        eval_time: 2m30s
      - alertname: SvipdAllDown
        eval_time: 3m
        exp_alerts: &all_down
          - exp_labels: { severity: critical, job: svipd }
            exp_annotations:
              summary: "No node of svipd can be scraped"
              description: "If all hosts are off, or svipd runs on none, clients cannot reach Redis. After a power cut, boot all hosts together, and run on one: svipctl wait-ready 300"
              runbook_url: "RUNBOOK.md#svipdalldown"
      - alertname: SvipdAllDown
        eval_time: 15m
        exp_alerts: *all_down
  - name: a node names a cause, and is in maintenance
    interval: 15s
    input_series:
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="redis-password",severity="warning"}', values: '1x40' }
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="maintenance",severity="warning"}', values: '1x40' }
    alert_rule_test:
      - alertname: SvipdCause
        eval_time: 1m
      - alertname: SvipdCause
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: svipd, instance: h1, cause: redis-password }
            exp_annotations:
              summary: "h1 reports a problem: redis-password"
              description: "For the next step, run on that node: svipctl status"
              runbook_url: "RUNBOOK.md#start-here"
  - name: a dead host is one alert
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="h1"}', values: '1x84' }
      - { series: 'up{job="svipd",instance="h3"}', values: '1x4 0x80' }
      - { series: 'svipd_build_info{job="svipd",instance="h3",node="10.0.0.13"}', values: '1x4 stale' }
      - { series: 'svipd_build_info{job="svipd",instance="h1",node="10.0.0.11"}', values: '1x84' }
      - { series: 'svipd_peer_up{job="svipd",instance="h1",peer="10.0.0.13"}', values: '1x4 0x80' }
      - { series: 'svipd_peer_two_way{job="svipd",instance="h1",peer="10.0.0.13"}', values: '1x4 0x80' }
      - { series: 'svipd_peer_host_down{job="svipd",instance="h1",peer="10.0.0.13"}', values: '0x4 1x80' }
      - { series: 'svipd_sentinel_up{job="svipd",instance="h1",sentinel="10.0.0.13:26379"}', values: '1x4 0x80' }
      - { series: 'svipd_sentinel_host_down{job="svipd",instance="h1",sentinel="10.0.0.13:26379"}', values: '0x4 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="host-down",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="peer-silent",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="sentinel-silent",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="host-down",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_build_info{job="svipd",instance="h2",node="10.0.0.12"}', values: '1x84' }
      - { series: 'svipd_peer_up{job="svipd",instance="h2",peer="10.0.0.13"}', values: '1x4 0x80' }
      - { series: 'svipd_peer_two_way{job="svipd",instance="h2",peer="10.0.0.13"}', values: '1x4 0x80' }
      - { series: 'svipd_peer_host_down{job="svipd",instance="h2",peer="10.0.0.13"}', values: '0x4 1x80' }
      - { series: 'svipd_sentinel_up{job="svipd",instance="h2",sentinel="10.0.0.13:26379"}', values: '1x4 0x80' }
      - { series: 'svipd_sentinel_host_down{job="svipd",instance="h2",sentinel="10.0.0.13:26379"}', values: '0x4 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h2",cause="host-down",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h2",cause="peer-silent",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_causes{job="svipd",instance="h2",cause="sentinel-silent",severity="warning"}', values: '_x5 1x80' }
      - { series: 'svipd_problems{job="svipd",instance="h2",cause="host-down",severity="warning"}', values: '_x5 1x80' }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="SvipdHostDown",alertstate="firing",job="svipd",peer="10.0.0.13",severity="warning"}', value: 1 }
  - name: a root cause is reported without its symptoms
    interval: 15s
    input_series:
      - { series: 'svipd_sentinel_host_down{job="svipd",instance="h1",sentinel="s1:26379"}', values: '0x40' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="clients",severity="critical"}', values: '1x40' }
      - { series: 'svipd_causes{job="svipd",instance="h1",cause="master-dead",severity="critical"}', values: '1x40' }
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="master-dead",severity="critical"}', values: '1x40' }
    promql_expr_test:
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="SvipdCause",cause="master-dead"}', value: 1 }
  - name: a dry run beside what holds today
    interval: 15s
    input_series:
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '0x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="a"}', values: '0x40' }
      - { series: 'svipd_observe{job="svipd",instance="h1"}', values: '1x40' }
      - { series: 'svipd_observe{job="svipd",instance="h2"}', values: '1x40' }
    alert_rule_test:
      - alertname: SvipdNoHolder
        eval_time: 5m
  - name: two hold
    interval: 15s
    input_series:
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '1x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="a"}', values: '0x4 1x40' }
    alert_rule_test:
      - alertname: SvipdTwoHolders
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: svipd, vip: a }
            exp_annotations:
              summary: "2 nodes hold the addresses of a"
              description: "Split brain. LIMITS.md lists the possible causes. To see which host is the master, run: svipctl sentinels"
              runbook_url: "RUNBOOK.md#svipdtwoholders"
  - name: everything else that can be wrong
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="h1"}', values: '1x80' }
      - { series: 'up{job="svipd",instance="h2"}', values: '0x80' }
      - { series: 'svipd_vip_sentinels_fresh{job="svipd",instance="h1",vip="a"}', values: '1x80' }
      - { series: 'svipd_vip_majority{job="svipd",instance="h1",vip="a"}', values: '2x80' }
      - { series: 'svipd_vip_held_by_consent{job="svipd",instance="h1",vip="a"}', values: '1x80' }
      - { series: 'svipd_vip_state{job="svipd",instance="h1",vip="a",state="fault"}', values: '1x80' }
      - { series: 'svipd_vip_conflicts_total{job="svipd",instance="h1",vip="a"}', values: '0+1x80' }
      - { series: 'svipd_sentinel_up{job="svipd",instance="h1",sentinel="s1:26379"}', values: '0x80' }
      - { series: 'svipd_peer_up{job="svipd",instance="h1",peer="10.0.0.12"}', values: '0x80' }
      - { series: 'svipd_peer_two_way{job="svipd",instance="h1",peer="10.0.0.13"}', values: '0x80' }
      - { series: 'svipd_peer_config_match{job="svipd",instance="h1",peer="10.0.0.12"}', values: '0x80' }
      - { series: 'svipd_peer_config_unsafe{job="svipd",instance="h1",peer="10.0.0.12"}', values: '1x80' }
      - { series: 'svipd_heartbeats_refused_total{job="svipd",instance="h1",reason="bad-tag"}', values: '0+1x80' }
      - { series: 'svipd_notify_runs_total{job="svipd",instance="h1",result="timed-out"}', values: '0+1x80' }
      - { series: 'svipd_notify_runs_total{job="svipd",instance="h1",result="done"}', values: '0+1x80' }
      - { series: 'svipd_build_info{job="svipd",instance="h1",fence="lifetime"}', values: '1x80' }
      - { series: 'svipd_maintenance{job="svipd",instance="h1"}', values: '1x1000' }
      - { series: 'svipd_observe{job="svipd",instance="h1"}', values: '1x1000' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="SvipdDown"}', value: 1 }
          - { labels: '{alertname="SvipdNoQuorum"}', value: 1 }
          - { labels: '{alertname="SvipdHeldByConsent"}', value: 1 }
          - { labels: '{alertname="SvipdFault"}', value: 1 }
          - { labels: '{alertname="SvipdConflict"}', value: 1 }
          - { labels: '{alertname="SvipdSentinelDown"}', value: 1 }
          - { labels: '{alertname="SvipdPeerSilent"}', value: 2 }
          - { labels: '{alertname="SvipdConfigDiffers"}', value: 1 }
          - { labels: '{alertname="SvipdConfigUnsafe"}', value: 1 }
          - { labels: '{alertname="SvipdBadKey"}', value: 1 }
          - { labels: '{alertname="SvipdNotifyFails"}', value: 1 }
          - { labels: '{alertname="SvipdSlowFence"}', value: 1 }
      - expr: ALERTS{alertstate="firing",alertname="SvipdMaintenance"}
        eval_time: 4h1m
        exp_samples:
          - { labels: 'ALERTS{alertname="SvipdMaintenance",alertstate="firing",instance="h1",job="svipd",severity="info"}', value: 1 }
      - expr: ALERTS{alertstate="firing",alertname="SvipdObserve"}
        eval_time: 4h1m
        exp_samples:
          - { labels: 'ALERTS{alertname="SvipdObserve",alertstate="firing",instance="h1",job="svipd",severity="info"}', value: 1 }
  - name: the next failover would not work, and in the second cluster a dead host explains that
    interval: 15s
    input_series:
      - { series: 'svipd_vip_failover_ready{job="svipd",instance="h1",vip="a"}', values: '0x60' }
      - { series: 'svipd_vip_failover_ready{job="svipd",instance="h2",vip="a"}', values: '1x60' }
      - { series: 'svipd_vip_failover_ready{job="svipd",instance="h1",vip="b"}', values: '1x60' }
      - { series: 'svipd_vip_failover_ready{job="second",instance="h4",vip="c"}', values: '0x60' }
      - { series: 'svipd_peer_host_down{job="second",instance="h4",peer="10.0.0.15"}', values: '1x60' }
    alert_rule_test:
      - alertname: SvipdFailoverNotReady
        eval_time: 9m
      - alertname: SvipdFailoverNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: svipd, vip: a }
            exp_annotations:
              summary: "The next failover of a may not work"
              description: "For the obstacle and the next step, run on any node: svipctl status a"
              runbook_url: "RUNBOOK.md#svipdfailovernotready"
  - name: four moves raise an alert; three do not, and neither do handovers or restarts of svipd
    interval: 1m
    input_series:
      # a moves four times, between h1 and h2.
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="a"}', values: '1x3 0x3 1x3 0x3 1x40' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="a"}', values: '0x3 1x3 0x3 1x3 0x40' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h1",vip="a"}', values: '0x3 1x3 2x3 3x3 4x40' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h2",vip="a"}', values: '0x3 1x3 2x3 3x3 4x40' }
      # b moves three times. Its nodes are scraped at different times, so that it seems to have two holders, or none.
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="b"}', values: '1x4 0x3 1x3 0x43' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="b"}', values: '0x3 1x3 0x3 1x44' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h1",vip="b"}', values: '5x4 6x3 9x3 10x43' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h2",vip="b"}', values: '5x3 6x3 9x3 10x44' }
      - { series: 'svipd_vip_last_move_planned{job="svipd",instance="h1",vip="a"}', values: '0x56' }
      # d moves five times, but two of those are handovers.
      - { series: 'svipd_vip_held{job="svipd",instance="h1",vip="d"}', values: '1x2 0x2 1x2 0x2 1x2 0x41' }
      - { series: 'svipd_vip_held{job="svipd",instance="h2",vip="d"}', values: '0x2 1x2 0x2 1x2 0x2 1x41' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h1",vip="d"}', values: '0x2 1x2 2x2 3x2 4x2 5x41' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h2",vip="d"}', values: '0x2 1x2 2x2 3x2 4x2 5x41' }
      - { series: 'svipd_vip_last_move_planned{job="svipd",instance="h1",vip="d"}', values: '0x2 1x2 0x2 0x2 1x2 0x41' }
      - { series: 'svipd_vip_last_move_planned{job="svipd",instance="h2",vip="d"}', values: '0x2 1x2 0x2 0x2 1x2 0x41' }
      # c stays on h3, where svipd restarts six times. A process that has just started knows no epoch.
      - { series: 'svipd_vip_held{job="svipd",instance="h3",vip="c"}', values: '1 0 1 0 1 0 1 0 1 0 1 0 1x44' }
      - { series: 'svipd_vip_epoch{job="svipd",instance="h3",vip="c"}', values: '7 0 7 0 7 0 7 0 7 0 7 0 7x44' }
      - { series: 'svipd_vip_transitions_total{job="svipd",instance="h3",vip="c",to="master"}', values: '1 0 1 0 1 0 1 0 1 0 1 0 1x44' }
    promql_expr_test:
      - expr: count by (vip) (ALERTS{alertname="SvipdMovesOften"})
        eval_time: 20m
        exp_samples:
          - { labels: '{vip="a"}', value: 1 }
      - expr: ALERTS{alertname="SvipdMovesOften"}
        eval_time: 40m
  - name: a loss is one alert, for an hour
    interval: 1m
    input_series:
      - { series: 'svipd_vip_last_loss_timestamp_seconds{job="svipd",instance="h1",vip="a"}', values: '_x5 300x80' }
      - { series: 'svipd_vip_last_loss_timestamp_seconds{job="svipd",instance="h2",vip="a"}', values: '_x5 300x80' }
    alert_rule_test:
      - eval_time: 10m
        alertname: SvipdWritesLost
        exp_alerts:
          - exp_labels: { severity: critical, job: svipd, vip: a }
            exp_annotations:
              summary: "A failover of a has lost writes, or promoted an unrelated Redis"
              description: "For how much, run on any node: svipctl history a"
              runbook_url: "RUNBOOK.md#svipdwriteslost"
      - eval_time: 70m
        alertname: SvipdWritesLost
  - name: a certificate is one alert, from two weeks before it expires
    interval: 1m
    input_series:
      # Two weeks and 10 minutes after the start; and a year.
      - { series: 'svipd_certificate_expiry_timestamp_seconds{job="svipd",instance="h1",certificate="cert-file"}', values: '1210200x30' }
      - { series: 'svipd_certificate_expiry_timestamp_seconds{job="svipd",instance="h1",certificate="ca-file"}', values: '31536000x30' }
      - { series: 'svipd_problems{job="svipd",instance="h1",cause="certificate-expiry",severity="warning"}', values: '_x10 1x20' }
    alert_rule_test:
      - eval_time: 9m
        alertname: SvipdCertificateExpires
      - eval_time: 20m
        alertname: SvipdCause
      - eval_time: 20m
        alertname: SvipdCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, job: svipd, instance: h1, certificate: cert-file }
            exp_annotations:
              summary: "A TLS certificate that h1 depends on expires within two weeks: cert-file"
              description: "After that, new connections fail, and failovers are slow or fail. For the next step, run on that node: svipctl status"
              runbook_url: "RUNBOOK.md#svipdcertificateexpires"
  - name: two clusters with the same names have a job each, and the second one dies; a third has never been up
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="a1"}', values: '1x60' }
      - { series: 'svipd_build_info{job="svipd",instance="a1",cluster="m"}', values: '1x60' }
      - { series: 'svipd_vip_held{job="svipd",instance="a1",vip="m"}', values: '1x60' }
      - { series: 'up{job="svipd-b",instance="b1"}', values: '1x20 0x40' }
      - { series: 'svipd_build_info{job="svipd-b",instance="b1",cluster="m"}', values: '1x20 stale' }
      - { series: 'svipd_vip_held{job="svipd-b",instance="b1",vip="m"}', values: '1x20 stale' }
      - { series: 'up{job="svipd-c",instance="c1"}', values: '_x21 0x40' }
      - { series: 'up{job="node",instance="n1"}', values: '0x60' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 5m
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="SvipdAllDown",job="svipd-b"}', value: 1 }
          - { labels: '{alertname="SvipdDown",job="svipd-b"}', value: 1 }
          - { labels: '{alertname="SvipdAllDown",job="svipd-c"}', value: 1 }
          - { labels: '{alertname="SvipdDown",job="svipd-c"}', value: 1 }
  - name: one of two clusters in a job dies, and another job is renamed
    interval: 15s
    input_series:
      - { series: 'up{job="svipd",instance="a1"}', values: '1x60' }
      - { series: 'svipd_build_info{job="svipd",instance="a1",cluster="a"}', values: '1x60' }
      - { series: 'up{job="svipd",instance="b1"}', values: '1x20 0x40' }
      - { series: 'svipd_build_info{job="svipd",instance="b1",cluster="b"}', values: '1x20 stale' }
      - { series: 'svipd_build_info{job="svipd-old",instance="c1",cluster="c"}', values: '1x20 stale' }
      - { series: 'svipd_build_info{job="svipd-new",instance="c1",cluster="c"}', values: '_x21 1x40' }
    promql_expr_test:
      - expr: count by (alertname, job, cluster) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="SvipdAllDown",job="svipd",cluster="b"}', value: 1 }

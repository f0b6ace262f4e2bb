# Alerting rules for Prometheus (rule_files). Each cluster needs its own scrape job, with "shardstore" in its name.
groups:
  - name: shardstore
    rules:
      - alert: ShardStoreClusterDown
        # All other rules need a node that still reports. absent() cannot name a job, so each job that was seen during
        # the last day is checked, even if its targets have disappeared. The last line covers having no job at all.
        expr: >-
          (group by (job) (last_over_time(up{job=~".*shardstore.*"}[1d]))
          or group by (job) (last_over_time(shardstore_node_up[1d])))
          unless on (job) shardstore_node_up
          or on () absent(shardstore_node_up)
        for: 1m
        labels:
          severity: error
        annotations:
          summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
      - alert: ShardStoreScrapeFailed
        expr: up{job=~".*shardstore.*"} == 0 and on (job) max by (job) (up) == 1
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
      - alert: ShardStoreNodeDown
        expr: >-
          min by (job, node) (shardstore_node_up) == 0
          unless max by (job, node) (shardstore_node_maintenance) == 1
        for: 30s
        labels:
          severity: error
        annotations:
          summary: "{{ $labels.node }} is not responding to the other nodes"
      - alert: ShardStoreShardsWithoutLeader
        expr: max by (job) (shardstore_shards_without_leader) > 0
        for: 10s
        labels:
          severity: error
        annotations:
          summary: "{{ $value }} shards have no leader and cannot be served"
      - alert: ShardStoreNoController
        expr: sum by (job) (shardstore_is_controller) < 1
        for: 30s
        labels:
          severity: error
        annotations:
          summary: The metadata group has no leader, so nothing can be moved or changed.
      - alert: ShardStoreUnderReplicated
        # Repair starts after 5 minutes by default, and needs time to copy the data.
        expr: max by (job) (shardstore_shards_under_replicated) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} shards have too few live replicas; `shardstore ctl alerts` says why"
      - alert: ShardStoreZoneViolation
        expr: max by (job) (shardstore_shards_violating_zones) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} shards have more replicas in one zone than necessary"
      - alert: ShardStoreUnevenPlacement
        expr: max by (job) (shardstore_alerts{kind="unevenPlacement"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Leaders, replicas or bytes are spread unevenly; see `shardstore ctl recommendations`"
      - alert: ShardStoreOverloadExpected
        # Only the controller reports forecasts. A time in the past means that the overload has begun.
        expr: min by (job, node) (shardstore_node_overload_timestamp_seconds) - time() < 1800
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is expected to exceed its CPU limit in {{ $value | humanizeDuration }}"
          description: "`shardstore ctl recommendations` lists the moves that would help. If none does, run `ctl plan`."
      - alert: ShardStoreOverloaded
        expr: max by (job, node) (shardstore_node_cpu_share) > max by (job, node) (shardstore_node_cpu_limit_share)
        for: 5m
        labels:
          severity: error
        annotations:
          summary: "{{ $labels.node }} uses {{ $value | humanizePercentage }} of its CPU, more than the policy allows"
      - alert: ShardStoreDamage
        expr: max by (job, instance) (shardstore_damaged) > 0
        labels:
          severity: error
        annotations:
          summary: "{{ $labels.instance }} has corrupt data on its disk that is not repaired yet"
      - alert: ShardStoreIntentUnresolved
        expr: max by (job, instance) (shardstore_transaction_intent_age_seconds) > 30
        labels:
          severity: error
        annotations:
          summary: "A transaction on {{ $labels.instance }} waits for an unavailable shard; see `shardstore ctl status`"
      - alert: ShardStoreBackupBehind
        expr: min by (job) (shardstore_backup_age_seconds) > 60
        for: 2m
        labels:
          severity: error
        annotations:
          summary: "The continuous backup has fallen behind; see `shardstore ctl backup status`"
      - alert: ShardStoreStandbyBehind
        expr: min by (job) (shardstore_standby_lag_seconds) > 60
        for: 2m
        labels:
          severity: error
        annotations:
          summary: "The standby has fallen behind its primary; see `shardstore ctl standby status`"
      - alert: ShardStoreLogSyncSlow
        expr: max by (job, instance) (shardstore_wal_fsync_duration_seconds{quantile="0.99"}) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of log syncs on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
      - alert: ShardStoreManyLeaderChanges
        expr: >-
          sum by (job, instance) (increase(shardstore_leader_changes_seen_total[15m]))
          > 10 * sum by (job, instance) (shardstore_groups)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees frequent leader changes; check the network and the disks"
      - alert: ShardStoreAlert
        # The cluster's own alerts, with the severity that it gives them. The kinds left out have rules above that
        # allow for maintenance and for the time that moves take.
        expr: >-
          max by (job, kind, severity)
          (shardstore_alerts{kind!~"nodeDown|underReplicated|zoneViolation|unevenPlacement"}) > 0
        for: 2m
        annotations:
          summary: "The cluster reports {{ $labels.kind }}; run `shardstore ctl alerts` for details"

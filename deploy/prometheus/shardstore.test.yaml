# promtool test rules deploy/prometheus/shardstore.test.yaml
rule_files:
  - shardstore.rules.yaml
evaluation_interval: 30s
tests:
  - name: a node that is down, as two others see it
    interval: 30s
    input_series:
      - series: shardstore_node_up{instance="a", node="n1"}
        values: 1x10
      - series: shardstore_node_up{instance="a", node="n2"}
        values: 1 1 0x8
      - series: shardstore_node_up{instance="b", node="n2"}
        values: 1 1 0x8
    alert_rule_test:
      - eval_time: 30s
        alertname: ShardStoreNodeDown
      - eval_time: 3m
        alertname: ShardStoreNodeDown
        exp_alerts:
          - exp_labels: { node: n2, severity: error }
            exp_annotations: { summary: n2 is not responding to the other nodes }
  - name: an overload in twenty minutes, and one in an hour
    interval: 30s
    input_series:
      - series: shardstore_node_overload_timestamp_seconds{instance="a", node="n1"}
        values: 1380x20
      - series: shardstore_node_overload_timestamp_seconds{instance="a", node="n2"}
        values: 3780x20
    alert_rule_test:
      - eval_time: 3m
        alertname: ShardStoreOverloadExpected
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: n1 is expected to exceed its CPU limit in 20m 0s
              description: "`shardstore ctl recommendations` lists the moves that would help. If none does, run `ctl plan`."
  - name: a node over the limit that the controller reports
    interval: 30s
    input_series:
      - series: shardstore_node_cpu_share{instance="b", node="n1"}
        values: 0.9x20
      - series: shardstore_node_cpu_share{instance="b", node="n2"}
        values: 0.7x20
      - series: shardstore_node_cpu_limit_share{instance="a", node="n1"}
        values: 0.8x20
      - series: shardstore_node_cpu_limit_share{instance="a", node="n2"}
        values: 0.8x20
    alert_rule_test:
      - eval_time: 6m
        alertname: ShardStoreOverloaded
        exp_alerts:
          - exp_labels: { node: n1, severity: error }
            exp_annotations: { summary: "n1 uses 90% of its CPU, more than the policy allows" }
  - name: leaders that change every few seconds
    interval: 30s
    input_series:
      - series: shardstore_leader_changes_seen_total{instance="a"}
        values: 0+10x40
      - series: shardstore_groups{instance="a", role="leader"}
        values: 5x40
      - series: shardstore_leader_changes_seen_total{instance="b"}
        values: 0+1x40
      - series: shardstore_groups{instance="b", role="leader"}
        values: 5x40
    alert_rule_test:
      - eval_time: 16m
        alertname: ShardStoreManyLeaderChanges
        exp_alerts:
          - exp_labels: { instance: a, severity: warning }
            exp_annotations:
              summary: "a sees frequent leader changes; check the network and the disks"
  - name: all nodes are down
    interval: 30s
    input_series:
      - series: up{job="shardstore", instance="a"}
        values: 1x4 0x60
      - series: up{job="shardstore", instance="b"}
        values: 1x4 0x60
      - series: shardstore_node_up{job="shardstore", instance="a", node="n1"}
        values: 1x4 stale
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreClusterDown
      - eval_time: 4m
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { job: shardstore, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
      - eval_time: 30m
        alertname: ShardStoreScrapeFailed
  - name: all targets have disappeared
    interval: 30s
    input_series:
      - series: shardstore_node_up{job="kv", instance="a", node="n1"}
        values: 1x4 stale
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreClusterDown
      - eval_time: 4m
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { job: kv, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
  - name: no cluster has ever been scraped
    interval: 30s
    input_series:
      - series: up{job="other", instance="a"}
        values: 1x10
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
  - name: one cluster is healthy, the targets of a second have disappeared, and those of a third have no metrics
    interval: 30s
    input_series:
      - series: up{job="shardstore-a", instance="a"}
        values: 1x300
      - series: shardstore_node_up{job="shardstore-a", instance="a", node="n1"}
        values: 1x300
      - series: up{job="shardstore-b", instance="b"}
        values: 1x4 stale
      - series: shardstore_node_up{job="shardstore-b", instance="b", node="n1"}
        values: 1x4 stale
      - series: up{job="shardstore-c", instance="c"}
        values: 1x300
      - series: shardstore_node_up{job="shardstore-c", instance="c", node="n1"}
        values: 1x4 stale _x10 1x280
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreClusterDown
      - eval_time: 4m
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { job: shardstore-b, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
          - exp_labels: { job: shardstore-c, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
      - eval_time: 2h
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { job: shardstore-b, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
  - name: one of two clusters is down, and the other has no controller and one node that cannot be scraped
    interval: 30s
    input_series:
      - series: up{job="shardstore-a", instance="a"}
        values: 0x60
      - series: up{job="shardstore-b", instance="b"}
        values: 1x60
      - series: up{job="shardstore-b", instance="c"}
        values: 0x60
      - series: shardstore_node_up{job="shardstore-b", instance="b", node="n1"}
        values: 1x60
      - series: shardstore_is_controller{job="shardstore-b", instance="b"}
        values: 0x60
      - series: shardstore_is_controller{job="shardstore-c", instance="d"}
        values: 1x60
      - series: shardstore_shards_without_leader{job="shardstore-b", instance="b"}
        values: 3x60
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreClusterDown
        exp_alerts:
          - exp_labels: { job: shardstore-a, severity: error }
            exp_annotations:
              summary: No ShardStore node reports metrics. The cluster is down, or Prometheus cannot reach or log in to it.
      - eval_time: 2m
        alertname: ShardStoreNoController
        exp_alerts:
          - exp_labels: { job: shardstore-b, severity: error }
            exp_annotations:
              summary: "The metadata group has no leader, so nothing can be moved or changed."
      - eval_time: 2m
        alertname: ShardStoreShardsWithoutLeader
        exp_alerts:
          - exp_labels: { job: shardstore-b, severity: error }
            exp_annotations:
              summary: "3 shards have no leader and cannot be served"
      - eval_time: 21m
        alertname: ShardStoreScrapeFailed
        exp_alerts:
          - exp_labels: { job: shardstore-b, instance: c, severity: warning }
            exp_annotations:
              summary: "Prometheus cannot scrape c"
  - name: the cluster's own alerts keep their severity
    interval: 30s
    input_series:
      - series: shardstore_alerts{instance="a", kind="diskFull", severity="error"}
        values: 1x10
      - series: shardstore_alerts{instance="a", kind="thrash", severity="warning"}
        values: 1x10
    alert_rule_test:
      - eval_time: 3m
        alertname: ShardStoreAlert
        exp_alerts:
          - exp_labels: { kind: diskFull, severity: error }
            exp_annotations:
              summary: "The cluster reports diskFull; run `shardstore ctl alerts` for details"
          - exp_labels: { kind: thrash, severity: warning }
            exp_annotations:
              summary: "The cluster reports thrash; run `shardstore ctl alerts` for details"
  - name: a node is still down when its maintenance ends
    interval: 30s
    input_series:
      - series: shardstore_node_up{instance="a", node="n2"}
        values: 0x30
      - series: shardstore_node_maintenance{instance="a", node="n2"}
        values: 1x10 0x20
      - series: shardstore_alerts{instance="a", kind="nodeDown", severity="error"}
        values: 1x30
    alert_rule_test:
      - eval_time: 4m
        alertname: ShardStoreNodeDown
      - eval_time: 4m
        alertname: ShardStoreAlert
      - eval_time: 7m
        alertname: ShardStoreNodeDown
        exp_alerts:
          - exp_labels: { node: n2, severity: error }
            exp_annotations:
              summary: "n2 is not responding to the other nodes"
  - name: a placement that the cluster does not fix in time
    interval: 30s
    input_series:
      - series: shardstore_shards_under_replicated{instance="a"}
        values: 12x130
      - series: shardstore_shards_violating_zones{instance="a"}
        values: 4x130
      - series: shardstore_alerts{instance="a", kind="unevenPlacement", severity="warning"}
        values: 1x130
    alert_rule_test:
      - eval_time: 10m
        alertname: ShardStoreUnderReplicated
      - eval_time: 10m
        alertname: ShardStoreZoneViolation
      - eval_time: 10m
        alertname: ShardStoreUnevenPlacement
      - eval_time: 10m
        alertname: ShardStoreAlert
      - eval_time: 16m
        alertname: ShardStoreUnderReplicated
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "12 shards have too few live replicas; `shardstore ctl alerts` says why"
      - eval_time: 31m
        alertname: ShardStoreZoneViolation
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "4 shards have more replicas in one zone than necessary"
      - eval_time: 61m
        alertname: ShardStoreUnevenPlacement
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "Leaders, replicas or bytes are spread unevenly; see `shardstore ctl recommendations`"
  - name: an intent whose home shard is unavailable
    interval: 30s
    input_series:
      - series: shardstore_transaction_intent_age_seconds{instance="a"}
        values: 0+30x4
    alert_rule_test:
      - eval_time: 30s
        alertname: ShardStoreIntentUnresolved
      - eval_time: 2m
        alertname: ShardStoreIntentUnresolved
        exp_alerts:
          - exp_labels: { instance: a, severity: error }
            exp_annotations:
              summary: "A transaction on a waits for an unavailable shard; see `shardstore ctl status`"
  - name: a backup repository that is unreachable
    interval: 30s
    input_series:
      - series: shardstore_backup_age_seconds{instance="a"}
        values: 5+30x10
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreBackupBehind
      - eval_time: 4m
        alertname: ShardStoreBackupBehind
        exp_alerts:
          - exp_labels: { severity: error }
            exp_annotations:
              summary: "The continuous backup has fallen behind; see `shardstore ctl backup status`"
  - name: a standby whose primary has stopped archiving
    interval: 30s
    input_series:
      - series: shardstore_standby_lag_seconds{instance="a"}
        values: 5+30x10
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardStoreStandbyBehind
      - eval_time: 4m
        alertname: ShardStoreStandbyBehind
        exp_alerts:
          - exp_labels: { severity: error }
            exp_annotations:
              summary: "The standby has fallen behind its primary; see `shardstore ctl standby status`"
  - name: a corrupt and slow disk
    interval: 30s
    input_series:
      - series: shardstore_damaged{instance="a"}
        values: 1x20
      - series: shardstore_wal_fsync_duration_seconds{instance="a", quantile="0.99"}
        values: 2x20
    alert_rule_test:
      - eval_time: 1m
        alertname: ShardStoreDamage
        exp_alerts:
          - exp_labels: { instance: a, severity: error }
            exp_annotations:
              summary: "a has corrupt data on its disk that is not repaired yet"
      - eval_time: 6m
        alertname: ShardStoreLogSyncSlow
        exp_alerts:
          - exp_labels: { instance: a, severity: warning }
            exp_annotations:
              summary: "The 99th percentile of log syncs on a is 2s"

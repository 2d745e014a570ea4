# promtool test rules alerts_test.yml
rule_files:
  - alerts.yml

tests:
  - name: two reports of a fault are one alert, from its delay to its end
    interval: 1m
    input_series:
      - series: raftfs_fault{job="raftfs",instance="a",code="NODE_DOWN",node="n3",severity="warning"}
        values: 1 1 1 stale
      - series: raftfs_fault{job="raftfs",instance="b",code="NODE_DOWN",node="n3",severity="warning"}
        values: 1 1 1 stale
    alert_rule_test:
      - {alertname: RaftfsNodeDown, eval_time: 1m, exp_alerts: []}
      - alertname: RaftfsNodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: raftfs, code: NODE_DOWN, node: n3, severity: warning}
            exp_annotations:
              summary: n3 is down or does not answer.
              description: Run "raftfs status" for the effect of NODE_DOWN and the next step.
      - {alertname: RaftfsNodeDown, eval_time: 3m, exp_alerts: []}

  - name: a muted fault and an election raise no alert
    interval: 1m
    input_series:
      - {series: 'raftfs_fault{code="DISK_FULL"}', values: 0 0 0}
      - {series: 'raftfs_fault{code="NO_QUORUM"}', values: _ 1 stale}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[5m])', eval_time: 3m, exp_samples: []}

  - name: each rule fires for a lasting fault
    interval: 1m
    input_series:
      - {series: 'raftfs_fault{code="NO_QUORUM"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="CLUSTER_UNKNOWN"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="NODE_DOWN"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="NOT_MEMBER"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DAEMON_HELD"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DAEMON_DOWN"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DAEMON_RESTARTED"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DAEMON_UNSTABLE"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="CALL_REFUSED"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="LINK_DOWN"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DISK_FULL"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DISK_SLOW"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DISK_FILLING"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="DISK_ERRORS"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="NODE_BEHIND"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="WRITES_LOST"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="STATES_DIFFER"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="STATE_UNCOMPARED"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="STATE_REBUILT"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="NODE_WENT_BACK"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="READS_FAILING"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="CLOCK_HOLDOVER"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="UTC_LOST"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="CLOCK_DRIFT"}', values: 1+0x15}
      - {series: 'raftfs_fault{code="CLOCK_DEVICE"}', values: 1+0x15}
    promql_expr_test:
      - expr: count by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftfsNoQuorum",code="NO_QUORUM"}', value: 1}
          - {labels: '{alertname="RaftfsNodeIsolated",code="CLUSTER_UNKNOWN"}', value: 1}
          - {labels: '{alertname="RaftfsNodeDown",code="NODE_DOWN"}', value: 1}
          - {labels: '{alertname="RaftfsNodeNotVoting",code="NOT_MEMBER"}', value: 1}
          - {labels: '{alertname="RaftfsDaemonHeld",code="DAEMON_HELD"}', value: 1}
          - {labels: '{alertname="RaftfsDaemonDown",code="DAEMON_DOWN"}', value: 1}
          - {labels: '{alertname="RaftfsDaemonRestarted",code="DAEMON_RESTARTED"}', value: 1}
          - {labels: '{alertname="RaftfsDaemonUnstable",code="DAEMON_UNSTABLE"}', value: 1}
          - {labels: '{alertname="RaftfsCallRefused",code="CALL_REFUSED"}', value: 1}
          - {labels: '{alertname="RaftfsLinkDown",code="LINK_DOWN"}', value: 1}
          - {labels: '{alertname="RaftfsDiskFull",code="DISK_FULL"}', value: 1}
          - {labels: '{alertname="RaftfsDiskSlow",code="DISK_SLOW"}', value: 1}
          - {labels: '{alertname="RaftfsDiskNearlyFull",code="DISK_FILLING"}', value: 1}
          - {labels: '{alertname="RaftfsDiskDamaged",code="DISK_ERRORS"}', value: 1}
          - {labels: '{alertname="RaftfsNodeBehind",code="NODE_BEHIND"}', value: 1}
          - {labels: '{alertname="RaftfsWritesLost",code="WRITES_LOST"}', value: 1}
          - {labels: '{alertname="RaftfsStatesDiffer",code="STATES_DIFFER"}', value: 1}
          - {labels: '{alertname="RaftfsStateUnconfirmed",code="STATE_UNCOMPARED"}', value: 1}
          - {labels: '{alertname="RaftfsStateRebuilt",code="STATE_REBUILT"}', value: 1}
          - {labels: '{alertname="RaftfsNodeWentBack",code="NODE_WENT_BACK"}', value: 1}
          - {labels: '{alertname="RaftfsReadsFailing",code="READS_FAILING"}', value: 1}
          - {labels: '{alertname="RaftfsClockWrong",code="CLOCK_HOLDOVER"}', value: 1}
          - {labels: '{alertname="RaftfsUtcLost",code="UTC_LOST"}', value: 1}
          - {labels: '{alertname="RaftfsClockDrift",code="CLOCK_DRIFT"}', value: 1}
          - {labels: '{alertname="RaftfsClockDevice",code="CLOCK_DEVICE"}', value: 1}

  - name: one silent node is a warning, a silent cluster is critical
    interval: 1m
    input_series:
      - {series: 'up{job="raftfs",instance="a"}', values: 0 0 0 0 0}
      - {series: 'up{job="raftfs",instance="b"}', values: 1 1 1 0 0}
      - {series: 'up{job="other",instance="c"}', values: 0 0 0 0 0}
    alert_rule_test:
      - alertname: RaftfsNotScraped
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: raftfs, instance: a, severity: warning}
            exp_annotations: {summary: a gives no metrics.}
      - {alertname: RaftfsClusterNotScraped, eval_time: 2m, exp_alerts: []}
      - alertname: RaftfsClusterNotScraped
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: raftfs, severity: critical}
            exp_annotations: {summary: No node of raftfs gives metrics.}

  - name: a clock without a bound raises an alert, unless its host reports faults
    interval: 1m
    input_series:
      - {series: 'raftfs_clock_bound_seconds{instance="lost"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf}
      - {series: 'raftfs_clock_bound_seconds{instance="node"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf}
      - {series: 'raftfs_healthy{instance="node"}', values: 0+0x10}
      - {series: 'raftfs_clock_bound_seconds{instance="good"}', values: 0.5+0x10}
    alert_rule_test:
      - {alertname: RaftfsClockUnbounded, eval_time: 9m, exp_alerts: []}
      - alertname: RaftfsClockUnbounded
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: lost, severity: warning}
            exp_annotations:
              summary: The clock of lost has no error bound, and may be far off.
              description: Run "raftfs clock sources" on that host.

  - name: only a disk that fills fast raises an alert
    interval: 1m
    input_series:
      - {series: 'raftfs_disk_available_bytes{node="n1"}', values: 5000-10x70}
      - {series: 'raftfs_disk_available_bytes{node="n2"}', values: 5000-1x70}
      - {series: 'raftfs_storage_free_bytes{node="cache"}', values: 5000-10x70}
      - {series: 'raftfs_disk_available_bytes{node="cache"}', values: 5000+0x70}
    alert_rule_test:
      - alertname: RaftfsDiskFillsUp
        eval_time: 70m
        exp_alerts:
          - exp_labels: {node: n1, severity: warning}
            exp_annotations: {summary: At this rate the disk of n1 is full within 12 hours.}

  - name: a quota raises one alert for its fuller limit, and none without a limit
    interval: 1m
    input_series:
      - {series: 'raftfs_quota_used_bytes{node="n1",kind="volume",id="7"}', values: 90+0x15}
      - {series: 'raftfs_quota_limit_bytes{node="n1",kind="volume",id="7"}', values: 100+0x15}
      - {series: 'raftfs_quota_used_bytes{node="n2",kind="volume",id="7"}', values: 90+0x15}
      - {series: 'raftfs_quota_limit_bytes{node="n2",kind="volume",id="7"}', values: 100+0x15}
      - {series: 'raftfs_quota_used_bytes{node="n1",kind="user",id="8"}', values: 1+0x15}
      - {series: 'raftfs_quota_limit_bytes{node="n1",kind="user",id="8"}', values: 100+0x15}
      - {series: 'raftfs_quota_used_files{node="n1",kind="user",id="8"}', values: 9+0x15}
      - {series: 'raftfs_quota_limit_files{node="n1",kind="user",id="8"}', values: 10+0x15}
      - {series: 'raftfs_quota_used_bytes{node="n1",kind="directory",id="9"}', values: 84+0x15}
      - {series: 'raftfs_quota_limit_bytes{node="n1",kind="directory",id="9"}', values: 100+0x15}
      - {series: 'raftfs_quota_used_files{node="n1",kind="directory",id="9"}', values: 5+0x15}
      - {series: 'raftfs_quota_limit_files{node="n1",kind="directory",id="9"}', values: 0+0x15}
    promql_expr_test:
      - expr: count by (alertname, id) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftfsVolumeNearlyFull",id="7"}', value: 1}
          - {labels: '{alertname="RaftfsQuotaNearlyFull",id="8"}', value: 1}

  - name: waiting data raises an alert only if nothing is uploaded
    interval: 1m
    input_series:
      - {series: 'raftfs_objects_waiting_bytes{job="a"}', values: 9+0x30}
      - {series: 'raftfs_objects_uploaded_bytes_total{job="a"}', values: 5+0x30}
      - {series: 'raftfs_objects_waiting_bytes{job="b"}', values: 9+0x30}
      - {series: 'raftfs_objects_uploaded_bytes_total{job="b"}', values: 5+1x30}
    alert_rule_test:
      - alertname: RaftfsUploadsStalled
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: a, severity: warning}
            exp_annotations: {summary: "Data of a waits, but nothing is uploaded."}

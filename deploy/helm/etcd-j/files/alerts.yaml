# Alerts for Prometheus, under the names and with the limits that users of etcd know. They read the
# same metrics, so rules written for etcd work here, too. `job` is whatever scrapes the members.
groups:
  - name: etcd
    rules:
      - alert: etcdMembersDown
        expr: |
          max without (endpoint) (
            sum without (instance) (up{job=~".*etcd.*"} == bool 0)
            or count without (To) (sum without (instance) (rate(etcd_network_peer_sent_failures_total{job=~".*etcd.*"}[2m])) > 0.01)
          ) > 0
        for: 20m
        labels: {severity: warning}
        annotations: {summary: "Members of {{ $labels.job }} are down or cannot be reached."}
      - alert: etcdInsufficientMembers # of the voters
        expr: |
          avg without (instance) (
            up{job=~".*etcd.*"} unless on (job, instance) last_over_time(etcdj_server_is_replica{job=~".*etcd.*"}[7d]) == 1
          ) <= 0.5
        for: 3m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.job }} has lost its quorum: nothing can be written."}
      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} knows no leader."}
      - alert: etcdHighNumberOfLeaderChanges
        expr: |
          increase((max without (instance) (etcd_server_leader_changes_seen_total{job=~".*etcd.*"})
            or 0 * absent(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}))[15m:1m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has had {{ $value }} leaders in 15 minutes."}
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*etcd.*",grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
            / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*etcd.*"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} % of {{ $labels.grpc_method }} fail on {{ $labels.instance }}."}
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*etcd.*",grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
            / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*etcd.*"}[5m])) > 5
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} % of {{ $labels.grpc_method }} fail on {{ $labels.instance }}."}
      - alert: etcdGRPCRequestsSlow # needs --metrics=extensive
        expr: |
          histogram_quantile(0.99, sum without (grpc_type) (rate(grpc_server_handling_seconds_bucket{job=~".*etcd.*",grpc_method!="Defragment",grpc_type="unary"}[5m]))) > 0.15
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.grpc_method }} takes {{ $value }} s on {{ $labels.instance }}."}
      - alert: etcdMemberCommunicationSlow
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A round trip from {{ $labels.instance }} to {{ $labels.To }} takes {{ $value }} s."}
      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*etcd.*"}[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} proposals a second fail on {{ $labels.instance }}."}
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The log's syncs take {{ $value }} s on {{ $labels.instance }}."}
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 1
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "The log's syncs take {{ $value }} s on {{ $labels.instance }}."}
      - alert: etcdHighCommitDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The store's commits take {{ $value }} s on {{ $labels.instance }}."}
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          100 * last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m])
            / last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd.*"}[5m]) > 95
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has used {{ $value }} % of its quota: compact, defragment, or raise it."}
      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[4h], 4 * 60 * 60)
            > etcd_server_quota_backend_bytes{job=~".*etcd.*"}
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} will reach its quota within four hours."}
      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"}[5m])
            / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m]) < 0.5
            and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"} > 104857600
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Less than half of {{ $labels.instance }}'s file is in use: defragment it."}
      # Of this server alone.
      - alert: etcdjLeadershipHandedOver
        expr: increase(etcdj_server_leadership_hand_overs_total{job=~".*etcd.*"}[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} held writes up, so that another member leads."}
      - alert: etcdjMemberShedsClients
        expr: etcdj_server_shedding_clients{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot serve, and sends its clients to the other members."}
      - alert: etcdjMembersDiffer
        expr: increase(etcdj_server_effects_different_total{job=~".*etcd.*"}[15m]) > 0
        labels: {severity: critical}
        annotations: {summary: "A log entry did something else on another member than on {{ $labels.instance }}, whose log names both."}
      - alert: etcdjReplicaLags
        expr: etcdj_server_replica_lag_seconds{job=~".*etcd.*"} > 10
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The replica {{ $labels.instance }} is {{ $value }} s behind the voters."}
      - alert: etcdjBackupOld
        expr: min by (job) (etcdj_backup_age_seconds{job=~".*etcd.*"}) > 60
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The newest state in the backup of {{ $labels.job }} is {{ $value }} s old."}
      - alert: etcdjBackupDamaged
        expr: increase(etcdj_backup_breaks_total{job=~".*etcd.*"}[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} found objects of the backup missing or damaged."}
      - alert: etcdjBackupRefused
        expr: etcdj_backup_refused{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The backup URL of {{ $labels.instance }} belongs to another cluster."}
      - alert: etcdjPrefixQuotaAlmostUsed
        expr: |
          max by (job, prefix, resource, mode) (
            etcdj_quota_used{job=~".*etcd.*"} > 0.9 * etcdj_quota_limit{job=~".*etcd.*"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The prefix {{ $labels.prefix }} of {{ $labels.job }} uses over 90 % of its {{ $labels.resource }}."}
      - alert: etcdjPrefixQuotaRefusesWrites
        expr: sum by (job, prefix, resource) (increase(etcdj_quota_exceeded_total{job=~".*etcd.*", mode="enforce"}[5m])) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} refuses writes to {{ $labels.prefix }} for its limit of {{ $labels.resource }}."}
      - alert: etcdjQuotaFileInvalid
        expr: etcdj_quota_file_valid{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot use its quota file, and would not start with it."}

package dev.etcdj.server.observability.metrics;

/// What the member as a whole counts: leadership, proposals, requests, health. Any thread.
public final class ServerMetrics {
  /// 1 while this member knows a leader.
  public final Gauge hasLeader;
  public final Gauge sheddingClients;
  /// 1 while this member leads.
  public final Gauge isLeader;
  /// 1 while this member is a learner.
  public final Gauge isLearner;

  public final Gauge isReplica;

  /// Seconds.
  public final Gauge replicaLag;
  /// Leader changes this member saw since start.
  public final Counter leaderChangesSeen;
  /// Heartbeats the leader sent late.
  public final Counter heartbeatSendFailures;
  public final Counter effectsCompared;
  public final Counter effectsDifferent;
  public final Counter leadershipHandOvers;
  public final Counter priorityHandOvers;
  public final Vec<Counter> leaderTransfers;
  /// 1 while an incoming snapshot is applied.
  public final Gauge snapshotApplyInProgress;
  /// Raft commit index as seen here.
  public final Gauge proposalsCommitted;
  /// Raft applied index.
  public final Gauge proposalsApplied;
  /// Proposals waiting for commit.
  public final Gauge proposalsPending;

  /// How long the WAL has kept the member waiting.
  public final Gauge walStall;
  /// Proposals that failed or timed out.
  public final Counter proposalsFailed;
  public final Vec<Counter> requestsRefused;
  public final Counter writesDelayed;
  public final Vec<Gauge> memoryShareBytes;
  /// What neither the index nor clients hold of the memory pool.
  public final Gauge memoryPoolFreeBytes;
  public final Gauge memoryPoolCallBytes;
  /// Applies slower than warning-apply-duration.
  public final Counter slowApply;
  /// Requests that the slow log has counted.
  public final Counter slowRequests;
  /// Lines that were written to the audit log.
  public final Counter auditLines;
  /// Lines of the audit log that were lost.
  public final Counter auditDroppedLines;
  /// Linearizable reads whose read index was late.
  public final Counter slowReadIndexes;
  /// Linearizable reads; confirmed_by quorum, follower, lease or single_voter.
  public final Vec<Counter> linearizableReads;
  /// Failed read-index rounds.
  public final Counter readIndexesFailed;
  /// Nanoseconds. Time of one apply; version v3; op Put, DeleteRange, Txn, …; success true|false.
  public final Vec<Histogram> applyDuration;
  /// Nanoseconds. Time of one range; success true|false.
  public final Vec<Histogram> rangeDuration;
  /// Nanoseconds. From a request's arrival until its result is there; type as op above.
  public final Vec<Histogram> requestDuration;
  /// Nanoseconds. Time of a write in one stage of its way.
  public final Vec<Histogram> stageDuration;
  /// Quota in force.
  public final Gauge quotaBackendBytes;
  /// /health answers that were true.
  public final Counter healthSuccess;
  /// /health answers that were not.
  public final Counter healthFailures;
  /// Last result of each livez/readyz check (type livez|readyz, name
  /// data_corruption|serializable_read|linearizable_read|non_learner).
  public final Vec<Gauge> healthcheck;
  /// Livez/readyz checks by status success|error.
  public final Vec<Counter> healthchecks;
  /// Leases granted.
  public final Counter leaseGranted;
  /// Leases revoked.
  public final Counter leaseRevoked;
  /// Renewals on the leader.
  public final Counter leaseRenewed;
  /// Granted TTLs.
  public final Histogram leaseTtl;
  /// Expired leases.
  public final Counter leaseExpired;
  /// Learners that this member has promoted as the leader.
  public final Counter learnerPromotions;

  /// Promotions that it has refused; label Reason.
  public final Vec<Counter> learnerPromoteFailures;

  /// Revision of users and roles.
  public final Gauge authRevision;

  /// Alarm per member; labels server_id (hex), alarm_type (3.6).
  public final Vec<Gauge> alarms;

  ServerMetrics(Registry registry) {
    hasLeader =
        registry.gauge(
            "etcd_server_has_leader", "Whether or not a leader exists. 1 is existence, 0 is not.");
    isLeader =
        registry.gauge(
            "etcd_server_is_leader",
            "Whether or not this member is a leader. 1 if is, 0 otherwise.");
    isLearner =
        registry.gauge(
            "etcd_server_is_learner",
            "Whether or not this member is a learner. 1 if is, 0 otherwise.");
    isReplica =
        registry.gauge(
            "etcdj_server_is_replica",
            "1 if this member is a learner with --replica, 0 otherwise.");
    replicaLag =
        registry.gauge(
            "etcdj_server_replica_lag_seconds",
            "The time that a replica needs to learn and apply what is committed. It keeps growing"
                + " while the replica is cut off, and is 0 on other members.");
    learnerPromotions =
        registry.counter(
            "etcd_server_learner_promote_successes",
            "The total number of successful learner promotions while this member is leader.");
    learnerPromoteFailures =
        registry.counters(
            "etcd_server_learner_promote_failures",
            "The total number of failed learner promotions (likely learner not ready) while this member is leader.",
            "Reason");
    leaderChangesSeen =
        registry.counter(
            "etcd_server_leader_changes_seen_total", "The number of leader changes seen.");
    heartbeatSendFailures =
        registry.counter(
            "etcd_server_heartbeat_send_failures_total",
            "The total number of leader heartbeat send failures (likely overloaded from slow disk).");
    leadershipHandOvers =
        registry.counter(
            "etcdj_server_leadership_hand_overs_total",
            "The number of times this member has handed leadership over because of its disk.");
    priorityHandOvers =
        registry.counter(
            "etcdj_server_priority_hand_overs_total",
            "The number of times this member has handed leadership over to one of higher priority.");
    sheddingClients =
        registry.gauge(
            "etcdj_server_shedding_clients",
            "1 while this member cannot serve and sends its clients to the others, else 0.");
    leaderTransfers =
        registry.counters(
            "etcdj_server_leader_transfers_total",
            "The number of times this member has handed leadership over, by reason.",
            "reason");
    effectsCompared =
        registry.counter(
            "etcdj_server_effects_compared_total",
            "The number of log entries that did the same on this member, while it led, and on another.");
    effectsDifferent =
        registry.counter(
            "etcdj_server_effects_different_total",
            "The number of differences found between what log entries did on this member, while it led, and on others.");
    snapshotApplyInProgress =
        registry.gauge(
            "etcd_server_snapshot_apply_in_progress_total",
            "1 if the server is applying the incoming snapshot. 0 if none.");
    proposalsCommitted =
        registry.gauge(
            "etcd_server_proposals_committed_total",
            "The total number of consensus proposals committed.");
    proposalsApplied =
        registry.gauge(
            "etcd_server_proposals_applied_total",
            "The total number of consensus proposals applied.");
    proposalsPending =
        registry.gauge(
            "etcd_server_proposals_pending", "The current number of pending proposals to commit.");
    walStall =
        registry.gauge(
            "etcdj_disk_wal_stall_seconds",
            "How long the member has been waiting for its WAL to sync; 0 if it is not waiting.");
    proposalsFailed =
        registry.counter(
            "etcd_server_proposals_failed_total", "The total number of failed proposals seen.");
    requestsRefused =
        registry.counters(
            "etcdj_server_requests_refused_total",
            "The total number of requests refused because of overload, by reason.",
            "reason");
    writesDelayed =
        registry.counter(
            "etcdj_server_writes_delayed_total",
            "The total number of writes that had to wait for the window.");
    memoryShareBytes =
        registry.gauges(
            "etcdj_server_memory_share_bytes",
            "The most memory that each use may take. Most uses share one pool.",
            "share");
    memoryPoolFreeBytes =
        registry.gauge(
            "etcdj_server_memory_pool_free_bytes",
            "What neither the index nor clients hold of the memory pool.");
    memoryPoolCallBytes =
        registry.gauge(
            "etcdj_server_memory_pool_call_bytes",
            "What the requests, responses and watchers of open calls hold of the memory pool.");
    slowRequests =
        registry.counter(
            "etcdj_server_slow_requests_total",
            "The total number of slow requests, also those that were not logged.");
    auditLines =
        registry.counter(
            "etcdj_audit_lines_total", "The total number of lines written to the audit log.");
    auditDroppedLines =
        registry.counter(
            "etcdj_audit_dropped_lines_total",
            "The total number of lines that were lost because the audit log was blocked or failed.");
    slowApply =
        registry.counter(
            "etcd_server_slow_apply_total",
            "The total number of slow apply requests (likely overloaded from slow disk).");
    slowReadIndexes =
        registry.counter(
            "etcd_server_slow_read_indexes_total",
            "The total number of pending read indexes not in sync with leader's or timed out read index requests.");
    linearizableReads =
        registry.counters(
            "etcdj_server_linearizable_reads_total",
            "The number of linearizable reads on this member, by how the leader confirmed them.",
            "confirmed_by");
    readIndexesFailed =
        registry.counter(
            "etcd_server_read_indexes_failed_total",
            "The total number of failed read indexes seen.");
    applyDuration =
        registry.histograms(
            "etcd_server_apply_duration_seconds",
            "The latency distributions of v2 apply called by backend.",
            Histogram.SECONDS,
            Histogram.exponential(0.0001, 2, 20),
            "version",
            "op",
            "success");
    rangeDuration =
        registry.histograms(
            "etcd_server_range_duration_seconds",
            "The latency distributions of txn.Range",
            Histogram.SECONDS,
            Histogram.exponential(0.0001, 2, 20),
            "success");
    requestDuration =
        registry.histograms(
            "etcd_server_request_duration_seconds",
            "Response latency distribution in seconds for each type.",
            Histogram.SECONDS,
            Histogram.exponential(0.001, 2, 14),
            "type",
            "success");
    stageDuration =
        registry.histograms(
            "etcdj_server_write_stage_duration_seconds",
            "Time of a write in each stage of its way: queue, fsync, quorum, apply.",
            Histogram.SECONDS,
            Histogram.exponential(0.0001, 2, 20),
            "stage");
    quotaBackendBytes =
        registry.gauge(
            "etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.");
    healthSuccess =
        registry.counter(
            "etcd_server_health_success", "The total number of successful health checks");
    healthFailures =
        registry.counter("etcd_server_health_failures", "The total number of failed health checks");
    healthcheck =
        registry.gauges(
            "etcd_server_healthcheck", "The result of each kind of healthcheck.", "type", "name");
    healthchecks =
        registry.counters(
            "etcd_server_healthchecks_total",
            "The total number of each kind of healthcheck.",
            "type",
            "name",
            "status");
    leaseGranted =
        registry.counter(
            "etcd_debugging_lease_granted_total", "The total number of granted leases.");
    leaseRevoked =
        registry.counter(
            "etcd_debugging_lease_revoked_total", "The total number of revoked leases.");
    leaseRenewed =
        registry.counter(
            "etcd_debugging_lease_renewed_total",
            "The number of renewed leases seen by the leader.");
    leaseTtl =
        registry.histogram(
            "etcd_debugging_lease_ttl_total",
            "Bucketed histogram of lease TTLs.",
            Histogram.PLAIN,
            Histogram.exponential(1, 2, 24));
    leaseExpired =
        registry.counter(
            "etcd_debugging_server_lease_expired_total", "The total number of expired leases.");
    authRevision =
        registry.gauge("etcd_debugging_auth_revision", "The current revision of auth store.");
    alarms =
        registry.gauges(
            "etcd_debugging_server_alarms",
            "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm",
            "server_id",
            "alarm_type");
  }
}

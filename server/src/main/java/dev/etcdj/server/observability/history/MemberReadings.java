package dev.etcdj.server.observability.history;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.QuotasRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.server.api.service.cluster.ClusterOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.observability.metrics.Metrics;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/// Takes the readings over which `doctor` later runs its rules.
@OwnedBy("reports")
public final class MemberReadings {
  private static final String REQUESTS = "etcd_server_request_duration_seconds";

  /// The metrics that the rules read. An incident test fails if that of its finding is missing.
  private static final Set<String> RECORDED =
      Set.of(
          REQUESTS,
          "etcd_debugging_mvcc_compact_revision",
          "etcd_debugging_mvcc_db_compaction_last",
          "etcd_debugging_mvcc_keys_total",
          "etcd_disk_backend_commit_duration_seconds",
          "etcd_disk_wal_fsync_duration_seconds",
          "etcd_network_active_peers",
          "etcd_network_peer_round_trip_time_seconds",
          "etcd_server_proposals_failed_total",
          "etcd_server_proposals_pending",
          "etcdj_audit_dropped_lines_total",
          "etcdj_backup_breaks_total",
          "etcdj_connections_ended_total",
          "etcdj_disk_wal_stall_seconds",
          "etcdj_mvcc_index_bytes",
          "etcdj_network_cluster_mismatches_total",
          "etcdj_quota_exceeded_total",
          "etcdj_quota_file_valid",
          "etcdj_server_leadership_hand_overs_total",
          "etcdj_server_memory_share_bytes",
          "etcdj_server_requests_refused_total",
          "etcdj_server_slow_requests_total",
          "etcdj_tls_certificate_failures_total",
          "etcdj_version",
          "grpc_server_handled_total",
          "process_start_time_seconds");

  private static final String RETENTION = "auto-compaction-retention";
  private static final int MAX_QUOTAS = 3;

  private final Metrics metrics;
  private final InspectOperations inspect;
  private final Membership membership;
  private final Supplier<StatusResponse> status;
  private final Supplier<DescribeResponse> description;

  public MemberReadings(
      Metrics metrics,
      InspectOperations inspect,
      Membership membership,
      Supplier<StatusResponse> status,
      Supplier<DescribeResponse> description) {
    this.metrics = metrics;
    this.inspect = inspect;
    this.membership = membership;
    this.status = status;
    this.description = description;
  }

  HistoryReading.Builder take() {
    HistoryReading.Builder reading =
        HistoryReading.newBuilder().setStatus(status.get()).putAllMetrics(series());
    DescribeResponse described = description.get();
    reading
        .getDescriptionBuilder()
        .setShortage(described.getShortage())
        .addAllCertificates(described.getCertificatesList())
        .putSettings(RETENTION, described.getSettingsOrDefault(RETENTION, ""));
    reading.getMembersBuilder().addAllMembers(ClusterOperations.messages(membership.members()));
    inspect.quotas.build(QuotasRequest.getDefaultInstance()).getQuotasList().stream()
        .sorted(
            Comparator.comparingDouble(
                quota -> -(double) quota.getUsed() / Math.max(1, quota.getLimit())))
        .limit(MAX_QUOTAS)
        .forEach(quota -> reading.getQuotasBuilder().addQuotas(quota));
    return reading;
  }

  private Map<String, Double> series() {
    Map<String, Double> series = new LinkedHashMap<>();
    metrics.forEachSeries(
        RECORDED, (name, value) -> series.merge(withoutRequestType(name), value, Double::sum));
    series.put("jvm_gc_pause_seconds_sum", metrics.gcPauseMillis() / 1e3);
    return series;
  }

  /// A histogram for each type of request would fill the period, and the rules add them up anyway.
  private static String withoutRequestType(String name) {
    if (!name.startsWith(REQUESTS)) {
      return name;
    }
    String metric = name.substring(0, name.indexOf('{'));
    int bound = name.lastIndexOf("le=");
    return bound < 0 ? metric : metric + "{" + name.substring(bound);
  }
}

package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.Message;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What one member reported during a checkup.
///
/// @param first taken at the start of the checkup
/// @param last taken at its end; the same as `first` if that got no response
/// @param details the responses that the member provided
record MemberCheckup(
    ClusterMember member,
    String name,
    String endpoint,
    Sample first,
    Sample last,
    Probes probes,
    Map<Detail<?>, Message> details) {

  /// A member's status and metrics at one time.
  ///
  /// @param startMillis this machine's clock before the calls
  /// @param endMillis this machine's clock after the calls
  /// @param status null if the member did not send it
  /// @param metrics empty if the member did not send them
  /// @param problem why one of the two is missing
  record Sample(
      long startMillis,
      long endMillis,
      @Nullable StatusResponse status,
      MetricsPage metrics,
      String problem) {

    boolean responded() {
      return status != null || !metrics.series().isEmpty();
    }

    boolean hasLeader() {
      return status == null ? metrics.sum("etcd_server_has_leader") > 0 : status.leader() != 0;
    }
  }

  /// The outcome of the requests that were sent through this member's Raft log between the samples.
  record Probes(int committed, int timedOut) {
    static final Probes NONE = new Probes(0, 0);
  }

  /// Names a response of a member.
  ///
  /// @param empty what the rules see if the member did not provide it
  record Detail<T extends Message>(String name, Class<T> type, T empty) {
    /// Its time lies within the `last` sample.
    static final Detail<DescribeResponse> DESCRIPTION =
        new Detail<>("settings", DescribeResponse.class, DescribeResponse.getDefaultInstance());

    /// From a TLS handshake, for a member that does not describe itself.
    static final Detail<CertificateInfo> SERVER_CERTIFICATE =
        new Detail<>("certificate", CertificateInfo.class, CertificateInfo.getDefaultInstance());

    static final Detail<BackupResponse> BACKUP =
        new Detail<>("backup", BackupResponse.class, BackupResponse.getDefaultInstance());
    static final Detail<QuotasResponse> QUOTAS =
        new Detail<>("quotas", QuotasResponse.class, QuotasResponse.getDefaultInstance());
    static final Detail<UsageResponse> USAGE =
        new Detail<>("usage", UsageResponse.class, UsageResponse.getDefaultInstance());
    static final Detail<WatchStreamsResponse> WATCHES =
        new Detail<>(
            "watches", WatchStreamsResponse.class, WatchStreamsResponse.getDefaultInstance());
    static final Detail<TopResponse> CLIENTS_BY_REQUESTS = top("clients-by-requests");
    static final Detail<TopResponse> CLIENTS_BY_BYTES = top("clients-by-bytes");
    static final Detail<TopResponse> KEYS_BY_REQUESTS = top("keys-by-requests");
    static final Detail<TopResponse> PREFIXES_BY_BYTES = top("prefixes-by-bytes");

    private static Detail<TopResponse> top(String name) {
      return new Detail<>(name, TopResponse.class, TopResponse.getDefaultInstance());
    }
  }

  <T extends Message> T get(Detail<T> detail) {
    return detail.type.cast(details.getOrDefault(detail, detail.empty));
  }

  boolean has(Detail<?> detail) {
    return details.containsKey(detail);
  }

  boolean hasStatus() {
    return last.status != null;
  }

  /// Returns the last status; call [#hasStatus] first.
  StatusResponse status() {
    return Objects.requireNonNull(last.status);
  }

  boolean isLeader() {
    return hasStatus() && status().leader() == status().header().memberId();
  }

  /// Returns the time between the samples.
  double seconds() {
    return Math.max(1, last.endMillis - first.endMillis) / 1e3;
  }

  /// Returns the last value of a metric, summed over its labels; 0 if it is missing.
  double metric(String metric) {
    return last.metrics.sum(metric);
  }

  /// Whether both samples have metrics, and of the same process.
  boolean hasChanges() {
    String start = "process_start_time_seconds";
    return !first.metrics.series().isEmpty()
        && !last.metrics.series().isEmpty()
        && Math.abs(first.metrics.sum(start) - metric(start)) < 1;
  }

  /// Returns how much a metric has grown between the samples.
  double increase(String metric) {
    return hasChanges() ? metric(metric) - first.metrics.sum(metric) : 0;
  }

  /// Returns what a histogram has recorded between the samples.
  Buckets recorded(String histogram) {
    Buckets now = last.metrics.buckets(histogram, Map.of());
    return now.since(hasChanges() ? first.metrics.buckets(histogram, Map.of()) : now);
  }
}

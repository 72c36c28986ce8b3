package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.Message;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import dev.etcdj.proto.etcdserverpb.AuthStatusResponse;
import dev.etcdj.proto.etcdserverpb.MemberListResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
  static final String HAS_LEADER = "etcd_server_has_leader";
  static final String HANDLED = "grpc_server_handled_total";
  static final String START_TIME = "process_start_time_seconds";

  /// Stands for the method where a history has not recorded it.
  static final String ANY_DATA_METHOD = "KV and Lease";

  /// The calls that applications make, and a checkup does not.
  static final Set<String> DATA_METHODS =
      Set.of("Range", "Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseRevoke", ANY_DATA_METHOD);

  /// The codes of a call whose client stopped waiting.
  static final Set<String> UNANSWERED = Set.of("Canceled", "DeadlineExceeded");

  private static final int MANY_REQUESTS = 10;

  /// In a shorter checkup, one pause of a member decides a 99th percentile.
  private static final double LONG_SECONDS = 60;

  /// A member's status and metrics at one time.
  ///
  /// @param startMillis this machine's clock before the calls
  /// @param endMillis this machine's clock after the calls
  /// @param status null if the member did not send it
  /// @param metrics empty if the member did not send them
  /// @param problem why one of the two is missing
  /// @param denied whether the member responded that the user may not read its status
  record Sample(
      long startMillis,
      long endMillis,
      @Nullable StatusResponse status,
      MetricsPage metrics,
      String problem,
      boolean denied) {

    boolean responded() {
      return status != null || denied;
    }

    boolean hasLeader() {
      return status == null ? metrics.sum(HAS_LEADER) > 0 : status.leader() != 0;
    }

    /// Like [#hasLeader], it is false if that is not known.
    boolean lacksLeader() {
      return !hasLeader() && (status != null || hasMetrics());
    }

    boolean hasMetrics() {
      return !metrics.series().isEmpty();
    }

    long calls(Set<String> methods, Predicate<String> code) {
      return metrics.series().getOrDefault(HANDLED, List.of()).stream()
          .filter(one -> methods.contains(one.labels().getOrDefault("grpc_method", "")))
          .filter(one -> code.test(one.labels().getOrDefault("grpc_code", "")))
          .mapToLong(one -> Math.round(one.value()))
          .sum();
    }

    /// A peer that has never been connected has no series.
    boolean lacksConnectionTo(long peer) {
      return hasMetrics()
          && metrics
                  .sums("etcd_network_active_peers", "Remote")
                  .getOrDefault(Long.toHexString(peer), 0.0)
              <= 0;
    }
  }

  /// The outcome of the requests that were sent through this member's Raft log between the samples.
  ///
  /// @param passive whether they were those of the member's clients, as in a history
  record Probes(int committed, int timedOut, boolean passive) {
    static final Probes NONE = new Probes(0, 0);

    Probes(int committed, int timedOut) {
      this(committed, timedOut, false);
    }
  }

  /// Names a response of a member.
  ///
  /// @param empty what the rules see if the member did not provide it
  record Detail<T extends Message>(String name, Class<T> type, T empty) {
    /// Its time lies within the `last` sample.
    static final Detail<DescribeResponse> DESCRIPTION =
        new Detail<>("settings", DescribeResponse.class, DescribeResponse.getDefaultInstance());

    static final Detail<AuthStatusResponse> AUTH =
        new Detail<>("auth", AuthStatusResponse.class, AuthStatusResponse.getDefaultInstance());

    /// From a TLS handshake, for a member that does not describe itself.
    static final Detail<CertificateInfo> SERVER_CERTIFICATE =
        new Detail<>("certificate", CertificateInfo.class, CertificateInfo.getDefaultInstance());

    static final Detail<MemberListResponse> MEMBERS =
        new Detail<>("members", MemberListResponse.class, MemberListResponse.getDefaultInstance());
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

    /// The rankings of the last minute, and the samples up to its end.
    static final Detail<HistoryPeriod> TRAFFIC =
        new Detail<>("traffic", HistoryPeriod.class, HistoryPeriod.getDefaultInstance());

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

  boolean isLearner() {
    return hasStatus() ? status().isLearner() : member.isLearner();
  }

  /// Whether the member is known to run etcd-j.
  boolean isEtcdJ() {
    return last.metrics.has("etcdj_version");
  }

  /// Whether requests through its Raft log timed out, and none completed.
  boolean isStuck() {
    return probes.committed == 0 && probes.timedOut > 0;
  }

  /// Returns the member's ID, or 0 if it is not known.
  long id() {
    return hasStatus()
        ? status().header().memberId()
        : ids("etcd_server_id", "server_id").findFirst().orElse(member.id());
  }

  /// Returns the members that this one knows. Without its member list, IDs serve as their names.
  List<ClusterMember> peers() {
    if (!has(Detail.MEMBERS)) {
      return ids("etcd_network_known_peers", "Remote")
          .map(id -> new ClusterMember(id, Long.toHexString(id), List.of(), List.of(), false))
          .toList();
    }
    return get(Detail.MEMBERS).getMembersList().stream()
        .map(
            one ->
                new ClusterMember(
                    one.getID(),
                    one.getName(),
                    one.getPeerURLsList(),
                    one.getClientURLsList(),
                    one.getIsLearner()))
        .toList();
  }

  private Stream<Long> ids(String metric, String label) {
    return last.metrics.sums(metric, label).entrySet().stream()
        .filter(series -> series.getValue() > 0 && series.getKey().matches("[0-9a-f]{1,16}"))
        .map(series -> Long.parseUnsignedLong(series.getKey(), 16));
  }

  /// Whether this member received Raft messages from `other` between the samples. etcd counts the
  /// heartbeats of all its streams under the ID 0.
  boolean hearsFrom(MemberCheckup other) {
    return other.id() != 0
        && increases("etcd_network_peer_received_bytes_total")
            .containsKey(Map.of("From", Long.toHexString(other.id())));
  }

  /// Whether the checkup was long enough for the percentiles and trends that the alerts use.
  boolean isLong() {
    return seconds() >= LONG_SECONDS;
  }

  /// Returns the time between the samples.
  double seconds() {
    return Math.max(1, last.endMillis - first.endMillis) / 1e3;
  }

  /// Returns the last value of a metric, summed over its labels; 0 if it is missing. A rule
  /// must not conclude anything from 0 unless the page has the metric.
  double metric(String metric) {
    return last.metrics.sum(metric);
  }

  /// Whether both samples have metrics, and of the same process.
  boolean hasChanges() {
    return first.hasMetrics()
        && last.hasMetrics()
        && Math.abs(first.metrics.sum(START_TIME) - metric(START_TIME)) < 1;
  }

  /// Returns how much a metric has grown between the samples.
  double increase(String metric) {
    return hasChanges() ? metric(metric) - first.metrics.sum(metric) : 0;
  }

  /// Returns the series of a counter that have grown between the samples, by their labels.
  Map<Map<String, String>, Long> increases(String counter) {
    Map<Map<String, String>, Long> added = new LinkedHashMap<>();
    if (hasChanges()) {
      for (MetricsPage.Series one : last.metrics.series().getOrDefault(counter, List.of())) {
        added.put(one.labels(), Math.round(one.value()));
      }
      for (MetricsPage.Series one : first.metrics.series().getOrDefault(counter, List.of())) {
        added.merge(one.labels(), -Math.round(one.value()), Long::sum);
      }
      added.values().removeIf(count -> count <= 0);
    }
    return added;
  }

  /// Returns how many calls of these methods ended with such a code between the samples.
  long calls(Set<String> methods, Predicate<String> code) {
    return hasChanges() ? last.calls(methods, code) - first.calls(methods, code) : 0;
  }

  /// Whether that is at least ten requests, and a tenth of those of the applications.
  boolean areMany(long requests) {
    return requests >= MANY_REQUESTS && requests >= calls(DATA_METHODS, _ -> true) / 10;
  }

  /// Returns what a histogram has recorded between the samples.
  Buckets recorded(String histogram) {
    return recorded(histogram, Map.of());
  }

  /// The same for the series that have these labels.
  Buckets recorded(String histogram, Map<String, String> labels) {
    Buckets now = last.metrics.buckets(histogram, labels);
    return now.since(hasChanges() ? first.metrics.buckets(histogram, labels) : now);
  }

  /// Whether the checkup was long, and the 99th percentile exceeded an alert's limit.
  boolean hasSlowTail(Buckets recorded, double limitSeconds) {
    return isLong() && p99(recorded) > limitSeconds;
  }

  String describeTail(Buckets recorded, String what) {
    return lately("the p99 of the %s was %s".formatted(what, Units.seconds(p99(recorded))));
  }

  private static double p99(Buckets recorded) {
    return Objects.requireNonNullElse(recorded.quantile(0.99), 0.0);
  }

  /// Returns a sentence about the time between the samples.
  String lately(String clause) {
    return "In the last %s, %s.".formatted(Units.seconds(seconds()), clause);
  }

  /// Returns a sentence if the counter has grown, with the increase in place of `%s`.
  List<String> counted(String counter, String clause) {
    long added = Math.round(increase(counter));
    return added > 0 ? List.of(lately(clause.replace("%s", Units.count(added)))) : List.of();
  }
}

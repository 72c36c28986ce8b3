package dev.etcdj.etcdctl.top;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import dev.etcdj.proto.text.SafeText;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// What a cluster did between two readings, and how it is now.
///
/// @param seconds between the readings; 0: there was only one, and nothing is known of rates and
///     latencies
/// @param leader id, unsigned; 0: none is known
/// @param term the highest that a member told
/// @param revision the highest that a member told
/// @param hottest the prefixes with the most writes
/// @param members by name
public record ClusterActivity(
    Instant time,
    double seconds,
    long leader,
    long term,
    long revision,
    List<PrefixRate> hottest,
    List<MemberActivity> members) {
  private static final double NANOS = 1e9;
  private static final String STAGES = "etcdj_server_write_stage_duration_seconds";

  /// The calls by which this command reads the metrics and the prefixes.
  private static final List<String> OWN_CALLS = List.of("Describe", "Top");

  /// What the latencies are of. A member of etcd has the first two only.
  public enum Stage {
    /// Syncs of the log.
    WAL_FSYNC("etcd_disk_wal_fsync_duration_seconds", Map.of()),
    /// Commits of the store.
    DB_COMMIT("etcd_disk_backend_commit_duration_seconds", Map.of()),
    /// A write waits until it is in the log.
    QUEUE(STAGES, Map.of("stage", "queue")),
    /// A write waits until its entry is synced here.
    FSYNC(STAGES, Map.of("stage", "fsync")),
    /// A write waits for a majority.
    QUORUM(STAGES, Map.of("stage", "quorum")),
    /// A write waits until it is applied.
    APPLY(STAGES, Map.of("stage", "apply"));

    private final String metric;
    private final Map<String, String> labels;

    Stage(String metric, Map<String, String> labels) {
      this.metric = metric;
      this.labels = labels;
    }
  }

  /// Seconds that half and 99 % of the events took at most.
  public record Latency(double median, double p99) {}

  /// How a member is.
  public enum Health {
    OK,
    /// It answers, but refuses its status or says that something is wrong.
    IMPAIRED,
    /// It did not answer from here.
    UNREACHABLE,
    /// It was added and has never started.
    UNSTARTED
  }

  /// One member. What is null is not known.
  ///
  /// @param lag entries that the leader has applied and this member has not
  /// @param watchers watches that clients have open here
  /// @param streams connections' streams that carry them
  /// @param latencies of what happened between the readings
  /// @param requests per second, by the method's name
  /// @param problem what is wrong or missing; empty: nothing
  public record MemberActivity(
      MemberReading reading,
      Health health,
      @Nullable Long lag,
      @Nullable Long watchers,
      @Nullable Long streams,
      Map<Stage, Latency> latencies,
      Map<String, Double> requests,
      String problem) {
    /// Its escaped name, or its id before it has one.
    public String name() {
      return reading.member().started()
          ? SafeText.of(reading.member().name())
          : Long.toHexString(reading.member().id());
    }
  }

  /// Compares two readings.
  ///
  /// @param before null: there is none yet
  public static ClusterActivity between(@Nullable ClusterReading before, ClusterReading now) {
    List<StatusResponse> answers =
        now.members().stream()
            .map(MemberReading::status)
            .<StatusResponse>mapMulti(
                (status, known) -> {
                  if (status != null) {
                    known.accept(status);
                  }
                })
            .toList();
    // A member that was cut off may still name a leader of an older term.
    StatusResponse latest =
        answers.stream()
            .filter(status -> status.leader() != 0)
            .max(Comparator.comparingLong(status -> status.position().raftTerm()))
            .orElse(null);
    long leader = latest == null ? 0 : latest.leader();
    Long applied =
        answers.stream()
            .filter(status -> status.header().memberId() == leader)
            .map(status -> status.position().appliedIndex())
            .findFirst()
            .orElse(null);
    double seconds = before == null ? 0 : (now.nanos() - before.nanos()) / NANOS;
    return new ClusterActivity(
        now.time(),
        seconds,
        leader,
        answers.stream().mapToLong(status -> status.position().raftTerm()).max().orElse(0),
        answers.stream().mapToLong(status -> status.header().revision()).max().orElse(0),
        now.hottest(),
        now.members().stream()
            .map(
                reading ->
                    member(
                        reading,
                        before == null ? null : before.metrics(reading.member().id()),
                        seconds,
                        applied))
            .sorted(Comparator.comparing(MemberActivity::name))
            .toList());
  }

  private static MemberActivity member(
      MemberReading reading, @Nullable MetricsPage before, double seconds, @Nullable Long applied) {
    StatusResponse status = reading.status();
    MetricsPage now = reading.metrics();
    // Without an earlier page, all that happened since the member's start would count as new.
    MetricsPage earlier = before == null || before.series().isEmpty() ? null : before;
    return new MemberActivity(
        reading,
        health(reading),
        // Members answer one after the other, so that a follower may seem to be ahead.
        status == null || applied == null
            ? null
            : Math.max(0, applied - status.position().appliedIndex()),
        now.whole("etcd_debugging_mvcc_watcher_total"),
        now.whole("etcd_debugging_mvcc_watch_stream_total"),
        earlier == null ? Map.of() : latencies(earlier, now),
        earlier == null ? Map.of() : requests(earlier, now, seconds),
        status == null || status.errors().isEmpty()
            ? reading.problem()
            : SafeText.of(String.join(", ", status.errors())));
  }

  private static Health health(MemberReading reading) {
    if (!reading.member().started()) {
      return Health.UNSTARTED;
    }
    StatusResponse status = reading.status();
    if (status == null) {
      return reading.metrics().series().isEmpty() ? Health.UNREACHABLE : Health.IMPAIRED;
    }
    return status.errors().isEmpty() ? Health.OK : Health.IMPAIRED;
  }

  private static Map<Stage, Latency> latencies(MetricsPage before, MetricsPage now) {
    Map<Stage, Latency> latencies = new TreeMap<>();
    for (Stage stage : Stage.values()) {
      Buckets added =
          now.buckets(stage.metric, stage.labels).since(before.buckets(stage.metric, stage.labels));
      Double median = added.quantile(0.5);
      Double p99 = added.quantile(0.99);
      if (median != null && p99 != null) {
        latencies.put(stage, new Latency(median, p99));
      }
    }
    return latencies;
  }

  /// Messages count, not calls: a stream that stays open carries many requests.
  private static Map<String, Double> requests(MetricsPage before, MetricsPage now, double seconds) {
    String metric = "grpc_server_msg_received_total";
    Map<String, Double> old = before.sums(metric, "grpc_method");
    Map<String, Double> rates = new TreeMap<>();
    now.sums(metric, "grpc_method")
        .forEach(
            (method, count) -> {
              double earlier = old.getOrDefault(method, 0.0);
              // Fewer than before: the member has started anew and counts from zero.
              double added = count < earlier ? count : count - earlier;
              if (added > 0 && !OWN_CALLS.contains(method)) {
                rates.put(method, added / seconds);
              }
            });
    return rates;
  }
}

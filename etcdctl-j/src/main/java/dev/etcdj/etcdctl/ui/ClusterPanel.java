package dev.etcdj.etcdctl.ui;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.Latency;
import dev.etcdj.etcdctl.top.ClusterActivity.MemberActivity;
import dev.etcdj.etcdctl.top.ClusterReader;
import dev.etcdj.etcdctl.top.ClusterReading;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads the members and the figures of the live charts.
/// Thread: safe.
final class ClusterPanel {
  /// After a longer pause, as in a hidden tab, a rate would average over the pause.
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(30);

  /// A stalled stream with a small backlog may come first.
  private static final int WATCH_STREAMS = 5;

  /// The methods that the page and the other diagnostic commands call.
  private static final Set<String> NOT_COUNTED =
      Set.of(
          "Alarm",
          "Describe",
          "LeaseHolders",
          "MemberList",
          "Quotas",
          "SlowRequests",
          "Status",
          "Top",
          "Usage",
          "WatchStreams");

  /// A figure that is null is not known.
  ///
  /// @param version that of etcd's API
  /// @param release that of etcd-j; null for etcd
  /// @param lag the entries that the leader has applied and this member has not
  /// @param requests per second
  /// @param fsyncSeconds the 99th percentile
  /// @param watchLag the revisions by which the slowest watcher is behind
  record MemberRow(
      String name,
      String id,
      String endpoint,
      String role,
      String health,
      String problem,
      @Nullable String version,
      @Nullable String release,
      @Nullable Long uptimeSeconds,
      @Nullable Long residentBytes,
      StatusResponse.@Nullable Size size,
      @Nullable Long lag,
      @Nullable Double requests,
      @Nullable Double fsyncSeconds,
      @Nullable Long watchers,
      @Nullable Long slowWatchers,
      @Nullable Long watchLag) {}

  /// @param time in milliseconds since 1970
  record ClusterView(long time, long term, String revision, List<MemberRow> members) {}

  private final ClusterInspector cluster;
  private final ClusterReader reader;

  /// Written under the lock of `this`; [#keySource] reads it without.
  private volatile @Nullable ClusterReading last;

  ClusterPanel(ClusterInspector cluster) {
    this.cluster = cluster;
    this.reader = new ClusterReader(cluster);
  }

  /// Asks all members. The rates cover the time since the last call.
  synchronized ClusterView read() {
    CompletableFuture<Map<Long, Long>> lags =
        CompletableFuture.supplyAsync(this::watchLags, Thread::startVirtualThread);
    ClusterReading now = reader.read();
    ClusterReading before = isRecent(last) ? last : null;
    last = now;
    ClusterActivity activity = ClusterActivity.between(before, now);
    return new ClusterView(
        now.time().toEpochMilli(),
        activity.term(),
        Long.toString(activity.revision()),
        activity.members().stream().map(member -> row(member, activity, lags.join())).toList());
  }

  /// Returns the member from which keys are read: the leader, or else the one with the newest data.
  /// Successive reads thus do not go back to an older revision.
  MemberInspector keySource() {
    ClusterReading reading = last;
    if (reading == null || !isRecent(reading)) {
      reading = new ClusterReader(cluster).read();
    }
    ClusterActivity activity = ClusterActivity.between(null, reading);
    long best =
        activity.members().stream()
            .max(
                Comparator.comparing((MemberActivity member) -> isLeader(member, activity))
                    .thenComparingLong(ClusterPanel::appliedIndex))
            .map(member -> member.reading().member().id())
            .orElse(0L);
    List<MemberInspector> members = cluster.members();
    return members.stream()
        .filter(member -> member.id() == best)
        .findFirst()
        .orElse(members.getFirst());
  }

  private static long appliedIndex(MemberActivity member) {
    StatusResponse status = member.reading().status();
    if (status != null) {
      return status.position().appliedIndex();
    }
    return member.health() == ClusterActivity.Health.IMPAIRED ? 0 : -1;
  }

  private static boolean isRecent(@Nullable ClusterReading reading) {
    return reading != null && System.nanoTime() - reading.nanos() < MAX_INTERVAL.toNanos();
  }

  /// For a while after the leader has failed, the followers still name it.
  private static boolean isLeader(MemberActivity member, ClusterActivity activity) {
    return member.reading().status() != null && member.reading().member().id() == activity.leader();
  }

  /// Returns the largest backlog by member ID, of the members that report it.
  private Map<Long, Long> watchLags() {
    Map<Long, Long> lags = new HashMap<>();
    for (var reply : cluster.askAll(member -> member.watchStreams(WATCH_STREAMS))) {
      if (reply.isOk()) {
        lags.put(
            reply.member().id(),
            reply.get().getStreamsList().stream()
                .mapToLong(WatchStreamInfo::getBacklogRevisions)
                .max()
                .orElse(0));
      }
    }
    return lags;
  }

  private static MemberRow row(
      MemberActivity member, ClusterActivity activity, Map<Long, Long> watchLags) {
    ClusterReading.MemberReading reading = member.reading();
    StatusResponse status = reading.status();
    Latency fsync = member.latencies().get(ClusterActivity.Stage.WAL_FSYNC);
    MetricsPage metrics = reading.metrics();
    Long started = metrics.whole("process_start_time_seconds");
    return new MemberRow(
        member.name(),
        Long.toHexString(reading.member().id()),
        SafeText.of(reading.endpoint()),
        role(member, activity),
        member.health().name().toLowerCase(Locale.ROOT),
        SafeText.of(member.problem()),
        status == null ? label(metrics, "etcd_server_version", "server_version") : status.version(),
        label(metrics, "etcdj_version", "version"),
        started == null ? null : Math.max(0, activity.time().getEpochSecond() - started),
        metrics.whole("process_resident_memory_bytes"),
        status == null ? null : status.size(),
        member.lag(),
        // The page's own calls keep this map from being empty if the rates are known.
        member.requests().isEmpty()
            ? null
            : member.requests().entrySet().stream()
                .filter(method -> !NOT_COUNTED.contains(method.getKey()))
                .mapToDouble(Map.Entry::getValue)
                .sum(),
        fsync == null ? null : fsync.p99(),
        member.watchers(),
        metrics.whole("etcd_debugging_mvcc_slow_watcher_total"),
        watchLags.get(reading.member().id()));
  }

  private static @Nullable String label(MetricsPage metrics, String name, String label) {
    return metrics.sums(name, label).keySet().stream().findFirst().map(SafeText::of).orElse(null);
  }

  private static String role(MemberActivity member, ClusterActivity activity) {
    if (member.reading().member().isLearner()) {
      return member.reading().isReplica() ? "replica" : "learner";
    }
    if (member.reading().status() == null) {
      return "unknown";
    }
    return isLeader(member, activity) ? "leader" : "follower";
  }
}

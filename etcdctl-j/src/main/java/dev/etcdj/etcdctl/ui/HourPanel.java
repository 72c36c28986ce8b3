package dev.etcdj.etcdctl.ui;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.doctor.CommandLines;
import dev.etcdj.etcdctl.doctor.PastFindings;
import dev.etcdj.etcdctl.history.ClusterHistory;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.proto.etcdjpb.HistoryLatency;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Reads the members' last hour: the figures for the charts, and what `doctor` makes of them.
/// Thread: safe.
final class HourPanel {
  private static final int TOP_ENTRIES = 6;

  /// The figures of about ten seconds. Counts are per second, and latencies are 99th percentiles in
  /// seconds. A figure that was not measured is null.
  ///
  /// @param start like `end`, in milliseconds since 1970
  /// @param gcPause the seconds of all pauses
  record ChartSample(
      long start,
      long end,
      @Nullable Float writes,
      @Nullable Float reads,
      @Nullable Float fsyncs,
      float gcPause,
      float errors,
      float refusals,
      float slowRequests,
      long inUseBytes,
      long liveBytes,
      long keys,
      @Nullable Long residentBytes,
      float requests,
      long watchLag) {
    static ChartSample of(HistorySample sample) {
      float seconds = Math.max(1, sample.getDurationMillis()) / 1e3f;
      return new ChartSample(
          sample.getTimeMillis() - sample.getDurationMillis(),
          sample.getTimeMillis(),
          p99(sample.getWrites()),
          p99(sample.getReads()),
          p99(sample.getFsyncs()),
          sample.getGcPauseMillis() / 1e3f,
          sum(sample.getErrorsMap()) / seconds,
          (sum(sample.getRefusalsMap()) + sum(sample.getQuotaRefusalsMap())) / seconds,
          sample.getSlowRequests() / seconds,
          sample.getDbInUseBytes(),
          sample.getLiveBytes(),
          sample.getKeys(),
          sample.getResidentBytes() == 0 ? null : sample.getResidentBytes(),
          sample.getRequests() / seconds,
          sample.getSlowestWatch().getBacklogRevisions());
    }

    private static @Nullable Float p99(HistoryLatency latency) {
      return latency.getCount() == 0 ? null : latency.getP99Micros() / 1e6f;
    }

    private static long sum(Map<String, Long> counts) {
      return counts.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  record MemberSamples(String name, List<ChartSample> samples) {}

  /// @param members also those that sent no history, so that each has one color in all charts
  record HourView(List<MemberSamples> members, JsonObject timeline) {}

  private final ClusterInspector cluster;
  private final CommandLines commands;

  /// What the page shows. [#top] reads it, on the thread of another request.
  private volatile @Nullable ClusterHistory last;

  HourPanel(ClusterInspector cluster, CommandLines commands) {
    this.cluster = cluster;
    this.commands = commands;
  }

  /// @throws dev.etcdj.proto.status.EtcdException if no member sends its history
  HourView read() {
    ClusterHistory history = ClusterHistory.read(cluster, ClusterHistory.SINCE);
    last = history;
    if (history.members().isEmpty()) {
      // The page needs the error itself, to tell etcd from a missing permission or an outage.
      var _ = InspectPanels.best(cluster.askAll(member -> member.history())).get();
    }
    return new HourView(
        cluster.members().stream()
            .map(member -> samples(history, member.name(), member.id()))
            .toList(),
        PastFindings.timeline(history, commands::ctl).json());
  }

  private static MemberSamples samples(ClusterHistory history, String name, long id) {
    return new MemberSamples(
        name,
        history.members().stream()
            .filter(member -> id == 0 ? member.name().equals(name) : member.id() == id)
            .flatMap(member -> member.samples().stream())
            .map(ChartSample::of)
            .toList());
  }

  /// Returns a ranking of the minute that contains `at`.
  JsonObject top(Instant at, Rankings.By by, TopRequest.Order order) {
    ClusterHistory history = last;
    if (history == null) {
      history = ClusterHistory.read(cluster, ClusterHistory.SINCE);
    }
    return history.topOrEmpty(at, by, order, TOP_ENTRIES).json();
  }
}

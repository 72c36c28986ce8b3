package dev.etcdj.etcdctl.doctor;

import dev.etcdj.proto.etcdjpb.HistoryLatency;
import dev.etcdj.proto.etcdjpb.HistorySample;
import java.util.HashMap;
import java.util.Map;

/// Expresses the figures of a sample as metrics, for a sample that has no reading. Release 0.3.0
/// recorded only such samples.
final class SampleMetrics {
  /// The metrics at the start of the sample. Only the events tell of a time without a leader.
  static final Map<String, Double> BEFORE = Map.of(MemberCheckup.HAS_LEADER, 1.0);

  /// As the members' histograms of the disk, whose bounds double from a millisecond.
  private static final long LAST_BOUND_MICROS = 8_192_000;

  private SampleMetrics() {}

  /// Returns the metrics at the end of the sample.
  static Map<String, Double> of(HistorySample sample) {
    Map<String, Double> metrics = new HashMap<>(BEFORE);
    metrics.put("etcdj_server_slow_requests_total", (double) sample.getSlowRequests());
    metrics.put("jvm_gc_pause_seconds_sum", sample.getGcPauseMillis() / 1e3);
    Map<String, Long> codes = new HashMap<>(sample.getErrorsMap());
    codes.put(
        "OK", sample.getRequests() - codes.values().stream().mapToLong(Long::longValue).sum());
    addCounter(
        metrics,
        MemberCheckup.HANDLED
            + "{grpc_type=\"unary\",grpc_method=\""
            + MemberCheckup.ANY_DATA_METHOD
            + "\",grpc_code",
        codes);
    addCounter(metrics, "etcdj_server_requests_refused_total{reason", sample.getRefusalsMap());
    addCounter(
        metrics,
        "etcdj_quota_exceeded_total{mode=\"enforce\",resource=\"by prefix\",prefix",
        sample.getQuotaRefusalsMap());
    addHistogram(metrics, "etcd_disk_wal_fsync_duration_seconds", sample.getFsyncs());
    addHistogram(metrics, "etcd_disk_backend_commit_duration_seconds", sample.getCommits());
    return metrics;
  }

  /// @param head the series, up to the name of its last label
  private static void addCounter(
      Map<String, Double> metrics, String head, Map<String, Long> counts) {
    counts.forEach(
        (label, count) ->
            metrics.put(
                head + "=\"" + label.replaceAll("[\\\\\"]", "\\\\$0").replace("\n", "\\n") + "\"}",
                (double) count));
  }

  /// Counts what is certain: one value above the maximum, and a majority from the median up.
  private static void addHistogram(
      Map<String, Double> metrics, String name, HistoryLatency latency) {
    long count = latency.getCount();
    for (long bound = 1_000; bound <= LAST_BOUND_MICROS; bound *= 2) {
      long above =
          latency.getP50Micros() > bound ? count / 2 + 1 : latency.getMaxMicros() >= bound ? 1 : 0;
      metrics.put(name + "_bucket{le=\"" + bound / 1e6 + "\"}", (double) (count - above));
    }
    metrics.put(name + "_bucket{le=\"+Inf\"}", (double) count);
    metrics.put(name + "_count", (double) count);
    metrics.put(name + "_sum", latency.getSumMicros() / 1e6);
  }
}

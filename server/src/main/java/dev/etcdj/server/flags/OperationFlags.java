package dev.etcdj.server.flags;

import static dev.etcdj.server.flags.ValueType.BOOL;
import static dev.etcdj.server.flags.ValueType.COUNT;
import static dev.etcdj.server.flags.ValueType.DURATION;
import static dev.etcdj.server.flags.ValueType.INT;
import static dev.etcdj.server.flags.ValueType.LIST;
import static dev.etcdj.server.flags.ValueType.LONG_COUNT;
import static dev.etcdj.server.flags.ValueType.TEXT;
import static dev.etcdj.server.flags.ValueType.URLS;

import java.util.List;

/// What a member tells about itself, and its upkeep.
final class OperationFlags {
  static final List<Setting<?>> MONITORING =
      List.of(
          Setting.of(
              "metrics",
              TEXT,
              "basic",
              "basic, or extensive: also how long each kind of call takes.",
              (all, v) -> all.http(c -> c.extensiveMetrics(v.equals("extensive")))),
          Setting.of(
              "listen-metrics-urls",
              URLS,
              "",
              "Where to serve metrics and health besides the client port.",
              (all, v) -> all.http(c -> c.metricsUrls(v))),
          Setting.of(
              "enable-pprof",
              BOOL,
              "false",
              "Let profiles of the running member be taken.",
              (all, v) -> all.http(c -> c.profiling(v))),
          Setting.of(
              "enable-distributed-tracing",
              BOOL,
              "false",
              "Send traces of requests to a collector, by OTLP over gRPC.",
              (all, v) -> all.tracing(c -> c.enabled(v))),
          Setting.of(
              "distributed-tracing-address",
              TEXT,
              "localhost:4317",
              "Traces: the collector.",
              (all, v) -> all.tracing(c -> c.address(v))),
          Setting.of(
              "distributed-tracing-service-name",
              TEXT,
              "etcd",
              "Traces: name of the service, the same for all members.",
              (all, v) -> all.tracing(c -> c.serviceName(v))),
          Setting.of(
              "distributed-tracing-instance-id",
              TEXT,
              "",
              "Traces: name of this member.",
              (all, v) -> all.tracing(c -> c.instanceId(v))),
          Setting.of(
              "distributed-tracing-sampling-rate",
              INT,
              "0",
              "Traces: how many of a million requests, of those whose callers do not say.",
              (all, v) -> all.tracing(c -> c.samplesPerMillion(v))));

  static final List<Setting<?>> LOGGING =
      List.of(
          Setting.of(
              "logger",
              TEXT,
              "zap",
              "Shape of the log; zap is the only one.",
              (all, v) -> all.logs(c -> c.logger(v))),
          Setting.of(
              "log-outputs",
              LIST,
              "default",
              "Where log lines go: stderr, stdout, systemd/journal, files; default: stderr.",
              (all, v) -> all.logs(c -> c.outputs(v))),
          Setting.of(
              "log-level",
              TEXT,
              "info",
              "debug, info, warn, error, panic or fatal.",
              (all, v) -> all.logs(c -> c.level(v))),
          Setting.of(
              "log-format",
              TEXT,
              "json",
              "json or console.",
              (all, v) -> all.logs(c -> c.format(v))),
          Setting.of(
              "enable-log-rotation",
              BOOL,
              "false",
              "Begin a new file when the one in --log-outputs is large.",
              (all, v) -> all.logs(c -> c.rotate(v))),
          Setting.of(
              "log-rotation-config-json",
              TEXT,
              "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
                  + " \"compress\": false}",
              "Megabytes of a file, days and number of old ones (0: all), names and gzip.",
              (all, v) -> all.logs(c -> c.rotation(v))),
          Setting.of(
              "warning-unary-request-duration",
              DURATION,
              "300ms",
              "Log requests that take longer, with the stage that took longest.",
              (all, v) -> all.timing(c -> c.slowRequestNanos(v))).defaultFor(0L));

  static final List<Setting<?>> UPKEEP =
      List.of(
          Setting.of(
              "corrupt-check-time",
              DURATION,
              "0s",
              "Pause between comparisons of the members' stores; 0: never.",
              (all, v) -> all.corruption(c -> c.periodNanos(v))),
          Setting.of(
              "auto-refetch",
              BOOL,
              "false",
              "A member with a CORRUPT alarm takes everything anew from the others by itself.",
              (all, v) -> all.corruption(c -> c.autoRefetch(v))),
          Setting.of(
              "compact-hash-check-time",
              DURATION,
              "1m0s",
              "Pause between comparisons of the hashes of compactions (feature CompactHashCheck).",
              (all, v) -> all.corruption(c -> c.compactionHashesPeriodNanos(v))),
          Setting.of(
              "compaction-batch-limit",
              COUNT,
              "1000",
              "Entries removed per step of a compaction.",
              (all, v) -> all.compaction(c -> c.batchLimit(v))).defaultFor(0),
          Setting.of(
              "compaction-sleep-interval",
              DURATION,
              "10ms",
              "Pause between steps of a compaction.",
              (all, v) -> all.compaction(c -> c.sleepNanos(v))).defaultFor(0L),
          Setting.of(
              "watch-progress-notify-interval",
              DURATION,
              "10m0s",
              "Pause between progress notifications to quiet watchers.",
              (all, v) -> all.timing(c -> c.watchProgressNotifyNanos(v))),
          Setting.of(
              "warning-apply-duration",
              DURATION,
              "100ms",
              "Log entries that take longer to apply.",
              (all, v) -> all.timing(c -> c.slowApplyNanos(v))),
          Setting.of(
              "bootstrap-defrag-threshold-megabytes",
              COUNT,
              "0",
              "Defragment at the start when that much can be freed; 0: never.",
              (all, v) -> all.storage(c -> c.defragThresholdBytes((long) v << 20))),
          Setting.of(
              "auto-defrag",
              BOOL,
              "false",
              "Defragment while serving when compaction has freed more than half of the store's file.",
              (all, v) -> all.compaction(c -> c.autoDefrag(v))),
          Setting.of(
              "max-learners",
              INT,
              "1",
              "Most learners at once; the same on all members.",
              (all, v) -> all.cluster(c -> c.maxLearners(v))),
          Setting.of(
              "downgrade-check-time",
              DURATION,
              "5s",
              "Pause between looks whether a downgrade has ended.",
              (all, v) -> all.timing(c -> c.downgradeCheckNanos(v))),
          Setting.of(
              "snapshot-catchup-entries",
              LONG_COUNT,
              "5000",
              "Entries kept in memory for followers that are a little behind.",
              (all, v) -> all.storage(c -> c.snapshotCatchupEntries(v))).defaultFor(0L));

  static final List<Setting<?>> UNSAFE =
      List.of(
          Setting.of(
              "force-new-cluster",
              BOOL,
              "false",
              "Make a cluster of this member alone, with the data it has.",
              (all, v) -> all.cluster(c -> c.forceNew(v))),
          Setting.of(
              "unsafe-no-fsync",
              BOOL,
              "false",
              "Never sync files: a crash then loses acknowledged writes.",
              (all, v) -> all.storage(c -> c.unsafeNoFsync(v))));

  private OperationFlags() {}
}

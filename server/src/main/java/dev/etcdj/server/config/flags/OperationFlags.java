package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.BOOL;
import static dev.etcdj.server.config.flags.ValueType.COUNT;
import static dev.etcdj.server.config.flags.ValueType.DURATION;
import static dev.etcdj.server.config.flags.ValueType.INT;
import static dev.etcdj.server.config.flags.ValueType.LIST;
import static dev.etcdj.server.config.flags.ValueType.LONG_COUNT;
import static dev.etcdj.server.config.flags.ValueType.MEBIBYTES;
import static dev.etcdj.server.config.flags.ValueType.TEXT;
import static dev.etcdj.server.config.flags.ValueType.URLS;
import static dev.etcdj.server.config.flags.ValueType.oneOf;

import java.nio.file.Path;
import java.util.List;

/// What a member tells about itself, and its upkeep.
final class OperationFlags {
  static final List<Setting<?>> MONITORING =
      List.of(
          Setting.of(
              "metrics",
              TEXT,
              "basic",
              "basic, or extensive to add latency histograms for each gRPC method.",
              (all, v) -> all.http(c -> c.extensiveMetrics(v.equals("extensive")))),
          Setting.of(
              "listen-metrics-urls",
              URLS,
              "",
              "Additional URLs that serve /metrics and the health endpoints.",
              (all, v) -> all.http(c -> c.metricsUrls(v))),
          Setting.of(
              "enable-pprof",
              BOOL,
              "false",
              "Serve runtime profiles over HTTP on the client URLs.",
              (all, v) -> all.http(c -> c.profiling(v))),
          Setting.of(
              "enable-distributed-tracing",
              BOOL,
              "false",
              "Export request traces to an OpenTelemetry collector, with OTLP over gRPC.",
              (all, v) -> all.tracing(c -> c.enabled(v))),
          Setting.of(
              "distributed-tracing-address",
              TEXT,
              "localhost:4317",
              "Address of the trace collector.",
              (all, v) -> all.tracing(c -> c.address(v))),
          Setting.of(
              "distributed-tracing-service-name",
              TEXT,
              "etcd",
              "Service name in traces; use the same on all members.",
              (all, v) -> all.tracing(c -> c.serviceName(v))),
          Setting.of(
              "distributed-tracing-instance-id",
              TEXT,
              "",
              "Instance ID of this member in traces.",
              (all, v) -> all.tracing(c -> c.instanceId(v))),
          Setting.of(
              "distributed-tracing-sampling-rate",
              INT,
              "0",
              "Requests to trace per million, among those that carry no sampling decision"
                  + " of the caller.",
              (all, v) -> all.tracing(c -> c.samplesPerMillion(v))));

  static final List<Setting<?>> LOGGING =
      List.of(
          Setting.of(
              "logger",
              TEXT,
              "zap",
              "Logger to use; only zap is supported.",
              (all, v) -> all.logs(c -> c.logger(v))),
          Setting.of(
              "log-outputs",
              LIST,
              "default",
              "Log destinations: stderr, stdout, systemd/journal or file paths; default:"
                  + " stderr.",
              (all, v) -> all.logs(c -> c.outputs(v))),
          Setting.of(
              "log-level",
              TEXT,
              "info",
              "Log level: debug, info, warn, error, panic or fatal.",
              (all, v) -> all.logs(c -> c.level(v))),
          Setting.of(
              "log-format",
              TEXT,
              "json",
              "Log format: json or console.",
              (all, v) -> all.logs(c -> c.format(v))),
          Setting.of(
              "enable-log-rotation",
              BOOL,
              "false",
              "Rotate the log file named in --log-outputs.",
              (all, v) -> all.logs(c -> c.rotate(v))),
          Setting.of(
              "log-rotation-config-json",
              TEXT,
              "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
                  + " \"compress\": false}",
              "Log rotation: maxsize of a file in MiB, maxage in days and maxbackups of"
                  + " rotated files (0: no limit), localtime in their names, compress with gzip.",
              (all, v) -> all.logs(c -> c.rotation(v))),
          Setting.of(
              "audit-log-path",
              TEXT,
              "",
              "File that gets a JSON line for each change and each refused login or permission;"
                  + " empty: no audit log.",
              (all, v) -> all.logs(c -> c.auditFile(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "audit-log-rotation-config-json",
              TEXT,
              "{\"maxsize\": 100, \"maxbackups\": 10}",
              "Rotation of the audit log, with the keys of --log-rotation-config-json.",
              (all, v) -> all.logs(c -> c.auditRotation(v))),
          Setting.of(
                  "warning-unary-request-duration",
                  DURATION,
                  "300ms",
                  "Log a warning, with the slowest stage, for a request that takes longer"
                      + " than this.",
                  (all, v) -> all.timing(c -> c.slowRequestNanos(v)))
              .defaultFor(0L));

  static final List<Setting<?>> UPKEEP =
      List.of(
          Setting.of(
              "corrupt-check-time",
              DURATION,
              "0s",
              "Interval between corruption checks, which compare the members' KV hashes;"
                  + " 0: never.",
              (all, v) -> all.corruption(c -> c.periodNanos(v))),
          Setting.of(
              "auto-refetch",
              BOOL,
              "false",
              "When this member gets a CORRUPT alarm, discard its data and fetch a copy"
                  + " from the cluster.",
              (all, v) -> all.corruption(c -> c.autoRefetch(v))),
          Setting.of(
              "compact-hash-check-time",
              DURATION,
              "1m0s",
              "Interval between checks of the members' compaction hashes (feature gate"
                  + " CompactHashCheck).",
              (all, v) -> all.corruption(c -> c.compactionHashesPeriodNanos(v))),
          Setting.of(
                  "compaction-batch-limit",
                  COUNT,
                  "1000",
                  "Maximum number of revisions deleted in one compaction batch.",
                  (all, v) -> all.compaction(c -> c.batchLimit(v)))
              .defaultFor(0),
          Setting.of(
              "compaction-sleep-interval",
              DURATION,
              "0s",
              "Pause between compaction batches; 0: a batch waits only for backend commits (etcd's"
                  + " default is 10ms).",
              (all, v) -> all.compaction(c -> c.sleepNanos(v))),
          Setting.of(
              "watch-progress-notify-interval",
              DURATION,
              "10m0s",
              "Interval between progress notifications to idle watchers.",
              (all, v) -> all.timing(c -> c.watchProgressNotifyNanos(v))),
          Setting.of(
              "warning-apply-duration",
              DURATION,
              "100ms",
              "Log a warning for an entry that takes longer than this to apply.",
              (all, v) -> all.timing(c -> c.slowApplyNanos(v))),
          Setting.of(
              "bootstrap-defrag-threshold-megabytes",
              MEBIBYTES,
              "0",
              "Defragment at startup if that frees at least this many MiB; 0: never.",
              (all, v) -> all.storage(c -> c.defragThresholdBytes(v))),
          Setting.of(
              "backend-compression",
              oneOf("zstd", "none"),
              "zstd",
              "How the store compresses the values that it writes; it reads both kinds.",
              (all, v) -> all.storage(c -> c.compressValues(v.equals("zstd")))),
          Setting.of(
              "auto-defrag",
              BOOL,
              "false",
              "Defragment online when compaction has freed more than half of the backend"
                  + " file.",
              (all, v) -> all.compaction(c -> c.autoDefrag(v))),
          Setting.of(
              "max-learners",
              INT,
              "1",
              "Maximum number of learners in the cluster, replicas aside. The member that is asked to add one decides.",
              (all, v) -> all.cluster(c -> c.maxLearners(v))),
          Setting.of(
              "downgrade-check-time",
              DURATION,
              "5s",
              "Interval between checks of whether a downgrade has finished.",
              (all, v) -> all.timing(c -> c.downgradeCheckNanos(v))),
          Setting.of(
                  "snapshot-catchup-entries",
                  LONG_COUNT,
                  "5000",
                  "Number of applied entries that a slow follower can get instead of a snapshot.",
                  (all, v) -> all.storage(c -> c.snapshotCatchupEntries(v)))
              .defaultFor(0L));

  static final List<Setting<?>> UNSAFE =
      List.of(
          Setting.of(
              "force-new-cluster",
              BOOL,
              "false",
              "Force a new one-member cluster from this member's data.",
              (all, v) -> all.cluster(c -> c.forceNew(v))),
          Setting.of(
              "unsafe-no-fsync",
              BOOL,
              "false",
              "Disable fsync. A crash of the machine can then lose acknowledged writes.",
              (all, v) -> all.storage(c -> c.unsafeNoFsync(v))));

  private OperationFlags() {}
}

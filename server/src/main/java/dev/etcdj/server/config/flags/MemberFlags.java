package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.BOOL;
import static dev.etcdj.server.config.flags.ValueType.BYTES;
import static dev.etcdj.server.config.flags.ValueType.COUNT;
import static dev.etcdj.server.config.flags.ValueType.DURATION;
import static dev.etcdj.server.config.flags.ValueType.FEATURES;
import static dev.etcdj.server.config.flags.ValueType.INT;
import static dev.etcdj.server.config.flags.ValueType.INT_BYTES;
import static dev.etcdj.server.config.flags.ValueType.LONG_COUNT;
import static dev.etcdj.server.config.flags.ValueType.MILLIS;
import static dev.etcdj.server.config.flags.ValueType.SIZE;
import static dev.etcdj.server.config.flags.ValueType.TEXT;
import static dev.etcdj.server.config.flags.ValueType.UINT32;
import static dev.etcdj.server.config.flags.ValueType.URLS;

import java.nio.file.Path;
import java.util.List;

/// What one member is, listens on and allows.
final class MemberFlags {
  static final List<Setting<?>> ALL =
      List.of(
          Setting.of(
              "name",
              TEXT,
              "default",
              "Name of this member, as listed in --initial-cluster.",
              (all, v) -> all.identity(c -> c.name(v))),
          Setting.of(
              "data-dir",
              TEXT,
              "",
              "Path to the data directory; empty: <name>.etcd.",
              (all, v) -> all.storage(c -> c.dataDir(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "wal-dir",
              TEXT,
              "",
              "Path to a dedicated WAL directory; empty: the WAL is in --data-dir.",
              (all, v) -> all.storage(c -> c.walDir(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "convert-data-dir",
              BOOL,
              "true",
              "Convert a data directory of etcd's at the start, and convert it back at a shutdown"
                  + " during a downgrade.",
              (all, v) -> all.storage(c -> c.convertDataDir(v))),
          Setting.of(
              "snapshot-count",
              LONG_COUNT,
              "10000",
              "Number of applied entries between two Raft snapshots.",
              (all, v) -> all.storage(c -> c.snapshotCount(v))),
          Setting.of(
              "heartbeat-interval",
              MILLIS,
              "100",
              "Time between leader heartbeats; a number is milliseconds.",
              (all, v) -> all.timing(c -> c.heartbeatMillis(v))),
          Setting.of(
              "election-timeout",
              MILLIS,
              "1000",
              "Time without a leader before a follower starts an election; a number is milliseconds.",
              (all, v) -> all.timing(c -> c.electionMillis(v))),
          Setting.of(
              "initial-election-tick-advance",
              BOOL,
              "true",
              "Shorten the first election timeout after a start.",
              (all, v) -> all.timing(c -> c.initialElectionTickAdvance(v))),
          Setting.of(
              "listen-peer-urls",
              URLS,
              "http://localhost:2380",
              "URLs to listen on for peer traffic.",
              (all, v) -> all.peers(c -> c.urls(v))),
          Setting.of(
              "listen-client-urls",
              URLS,
              "http://localhost:2379",
              "URLs to listen on for client gRPC traffic, and for HTTP unless"
                  + " --listen-client-http-urls is set.",
              (all, v) -> all.clients(c -> c.urls(v))),
          Setting.of(
              "listen-client-http-urls",
              URLS,
              "",
              "URLs to listen on for client HTTP traffic; --listen-client-urls then"
                  + " serves only gRPC.",
              (all, v) -> all.http(c -> c.urls(v))),
          Setting.idle(
              "max-snapshots",
              COUNT,
              "5",
              "Number of snapshot files to keep. Deprecated.",
              "a snapshot file is deleted as soon as it is not needed"),
          Setting.of(
              "max-wals",
              COUNT,
              "5",
              "Number of WAL segment files to keep, 64 MB each; 0: all.",
              (all, v) -> all.storage(c -> c.walFiles(v))),
          Setting.idle(
              "memory-mlock",
              BOOL,
              "false",
              "Lock the backend's pages in memory.",
              "the memory of a JVM cannot be locked"),
          Setting.of(
              "quota-backend-bytes",
              BYTES,
              "0",
              "Backend size in bytes above which the member raises NOSPACE and refuses"
                  + " writes; 0: 2 GiB, negative: no quota.",
              (all, v) -> all.limits(c -> c.quotaBackendBytes(v))),
          Setting.of(
              "prefix-quota-file",
              TEXT,
              "",
              "YAML file of limits on the keys, bytes and write rate of key prefixes; the member"
                  + " reloads it when it changes.",
              (all, v) -> all.limits(c -> c.prefixQuotaFile(v.isEmpty() ? null : Path.of(v)))),
          Setting.idle(
              "backend-bbolt-freelist-type",
              TEXT,
              "map",
              "Type of bbolt's freelist.",
              "the backend is LMDB, not bbolt"),
          Setting.of(
              "backend-batch-interval",
              DURATION,
              "0s",
              "Maximum time before buffered writes are committed to the backend; 0:" + " 100ms.",
              (all, v) -> all.storage(c -> c.backendBatchNanos(v))),
          Setting.of(
              "backend-batch-limit",
              INT,
              "0",
              "Maximum number of buffered writes before a backend commit; 0: 10000.",
              (all, v) -> all.storage(c -> c.backendBatchLimit(v))),
          Setting.of(
              "max-txn-ops",
              COUNT,
              "128",
              "Maximum number of operations in one branch of a transaction.",
              (all, v) -> all.limits(c -> c.maxTxnOps(v))),
          Setting.of(
              "max-request-bytes",
              INT_BYTES,
              "1572864",
              "Maximum size of a client request, in bytes; at most a 24th of the heap has effect.",
              (all, v) -> all.limits(c -> c.maxRequestBytes(v))),
          Setting.of(
              "memory-limit",
              SIZE,
              "0",
              "Memory limit of the process, such as 512MiB, 1.5GiB or 2GB; 0: the cgroup's limit, or"
                  + " without one a heap of a quarter of the machine's memory.",
              (all, v) -> all.limits(c -> c.memoryBytes(v))),
          Setting.of(
                  "max-concurrent-streams",
                  UINT32,
                  "4294967295",
                  "Maximum number of concurrent streams on one client connection.",
                  (all, v) -> all.grpc(c -> c.maxConcurrentStreams(v)))
              .defaultFor(0L),
          Setting.of(
              "grpc-keepalive-min-time",
              DURATION,
              "5s",
              "Minimum interval between pings of a client; the member disconnects a"
                  + " client that pings more often.",
              (all, v) -> all.grpc(c -> c.keepaliveMinNanos(v))),
          Setting.of(
              "grpc-keepalive-interval",
              DURATION,
              "2h",
              "Idle time after which the member pings a client; 0: never.",
              (all, v) -> all.grpc(c -> c.keepaliveIntervalNanos(v))),
          Setting.of(
              "grpc-keepalive-timeout",
              DURATION,
              "20s",
              "Time to wait for the response to a ping before closing the connection.",
              (all, v) -> all.grpc(c -> c.keepaliveTimeoutNanos(v))),
          Setting.of(
                  "socket-reuse-port",
                  BOOL,
                  "false",
                  "Set SO_REUSEPORT, so that several processes can listen on one port.",
                  (all, v) -> all.clients(c -> c.sharedPorts(v)).peers(c -> c.sharedPorts(v)))
              .at("socket-options.reuse-port"),
          Setting.<Boolean>of(
                  "socket-reuse-address",
                  BOOL,
                  "false",
                  "Set SO_REUSEADDR, so that a port with connections in TIME_WAIT can be"
                      + " bound. It is always set.",
                  (_, _) -> {})
              .at("socket-options.reuse-address"),
          Setting.of(
              "raft-read-timeout",
              DURATION,
              "5s",
              "Read timeout of peer connections; at least 5s.",
              (all, v) -> all.timing(c -> c.peerReadNanos(v))),
          Setting.of(
              "raft-write-timeout",
              DURATION,
              "5s",
              "Write timeout of peer connections; at least 5s.",
              (all, v) -> all.timing(c -> c.peerWriteNanos(v))),
          Setting.of(
              "enable-grpc-gateway",
              BOOL,
              "true",
              "Serve the JSON gateway: the API as JSON over HTTP under /v3/.",
              (all, v) -> all.http(c -> c.gateway(v))),
          Setting.of(
              "feature-gates",
              FEATURES,
              "",
              "Features to enable or disable, as NAME=true,NAME=false.",
              (all, v) -> all.features(c -> c.set(v))));

  private MemberFlags() {}
}

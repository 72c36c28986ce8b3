package dev.etcdj.server.flags;

import static dev.etcdj.server.flags.ValueType.BOOL;
import static dev.etcdj.server.flags.ValueType.COUNT;
import static dev.etcdj.server.flags.ValueType.DURATION;
import static dev.etcdj.server.flags.ValueType.FEATURES;
import static dev.etcdj.server.flags.ValueType.INT;
import static dev.etcdj.server.flags.ValueType.LONG;
import static dev.etcdj.server.flags.ValueType.LONG_COUNT;
import static dev.etcdj.server.flags.ValueType.SIZE;
import static dev.etcdj.server.flags.ValueType.TEXT;
import static dev.etcdj.server.flags.ValueType.UINT32;
import static dev.etcdj.server.flags.ValueType.URLS;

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
              "Name of this member, as --initial-cluster has it.",
              (all, v) -> all.identity(c -> c.name(v))),
          Setting.of(
              "data-dir",
              TEXT,
              "",
              "Folder that holds everything the member stores; empty: <name>.etcd.",
              (all, v) -> all.storage(c -> c.dataDir(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "wal-dir",
              TEXT,
              "",
              "Folder of the log; empty: in --data-dir.",
              (all, v) -> all.storage(c -> c.walDir(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "snapshot-count",
              LONG_COUNT,
              "10000",
              "Applied entries between two raft snapshots.",
              (all, v) -> all.storage(c -> c.snapshotCount(v))),
          Setting.of(
              "heartbeat-interval",
              COUNT,
              "100",
              "Milliseconds between heartbeats.",
              (all, v) -> all.timing(c -> c.heartbeatMillis(v))),
          Setting.of(
              "election-timeout",
              COUNT,
              "1000",
              "Milliseconds without a leader before an election.",
              (all, v) -> all.timing(c -> c.electionMillis(v))),
          Setting.of(
              "initial-election-tick-advance",
              BOOL,
              "true",
              "Skip most of the first election wait.",
              (all, v) -> all.timing(c -> c.initialElectionTickAdvance(v))),
          Setting.of(
              "listen-peer-urls",
              URLS,
              "http://localhost:2380",
              "Where to listen for other members.",
              (all, v) -> all.peers(c -> c.urls(v))),
          Setting.of(
              "listen-client-urls",
              URLS,
              "http://localhost:2379",
              "Where to listen for clients: gRPC, and HTTP unless it has URLs of its own.",
              (all, v) -> all.clients(c -> c.urls(v))),
          Setting.of(
              "listen-client-http-urls",
              URLS,
              "",
              "Where to listen for HTTP alone; --listen-client-urls then serves gRPC alone.",
              (all, v) -> all.http(c -> c.urls(v))),
          Setting.idle(
              "max-snapshots",
              COUNT,
              "5",
              "Snapshot files to keep.",
              "a snapshot's file goes as soon as nobody needs it"),
          Setting.of(
              "max-wals",
              COUNT,
              "5",
              "Files of the log to keep, of 64 MB each; 0: all.",
              (all, v) -> all.storage(c -> c.walFiles(v))),
          Setting.idle(
              "memory-mlock",
              BOOL,
              "false",
              "Keep the store's pages in memory.",
              "the memory of a JVM cannot be locked"),
          Setting.of(
              "quota-backend-bytes",
              LONG,
              "0",
              "Size of the store above which writes are refused; 0: 2 GiB, negative: none.",
              (all, v) -> all.limits(c -> c.quotaBackendBytes(v))),
          Setting.idle(
              "backend-bbolt-freelist-type",
              TEXT,
              "map",
              "How bbolt keeps its list of free pages.",
              "the store is not bbolt"),
          Setting.of(
              "backend-batch-interval",
              DURATION,
              "0s",
              "Longest wait before buffered writes are committed; 0: 100ms.",
              (all, v) -> all.storage(c -> c.backendBatchNanos(v))),
          Setting.of(
              "backend-batch-limit",
              INT,
              "0",
              "Most buffered writes before a commit; 0: 10000.",
              (all, v) -> all.storage(c -> c.backendBatchLimit(v))),
          Setting.of(
              "max-txn-ops",
              COUNT,
              "128",
              "Most operations in one branch of a transaction.",
              (all, v) -> all.limits(c -> c.maxTxnOps(v))),
          Setting.of(
              "max-request-bytes",
              COUNT,
              "1572864",
              "Largest request of a client.",
              (all, v) -> all.limits(c -> c.maxRequestBytes(v))),
          Setting.of(
              "memory-limit",
              SIZE,
              "0",
              "Memory that the process may take, such as 512MiB; 0: the container's limit, or a"
                  + " quarter of the machine for the heap. Not from a file: the JVM runs by then.",
              (all, v) -> all.limits(c -> c.memoryBytes(v))),
          Setting.of(
              "max-concurrent-streams",
              UINT32,
              "4294967295",
              "Most calls at once on one connection.",
              (all, v) -> all.grpc(c -> c.maxConcurrentStreams(v))).defaultFor(0L),
          Setting.of(
              "grpc-keepalive-min-time",
              DURATION,
              "5s",
              "A client that pings more often is sent away.",
              (all, v) -> all.grpc(c -> c.keepaliveMinNanos(v))),
          Setting.of(
              "grpc-keepalive-interval",
              DURATION,
              "2h",
              "Silence after which the member pings a client; 0: never.",
              (all, v) -> all.grpc(c -> c.keepaliveIntervalNanos(v))),
          Setting.of(
              "grpc-keepalive-timeout",
              DURATION,
              "20s",
              "How long the answer to a ping may take.",
              (all, v) -> all.grpc(c -> c.keepaliveTimeoutNanos(v))),
          Setting.of(
                  "socket-reuse-port",
                  BOOL,
                  "false",
                  "Let several processes listen on one port.",
                  (all, v) -> all.clients(c -> c.sharedPorts(v)).peers(c -> c.sharedPorts(v)))
              .at("socket-options.reuse-port"),
          Setting.<Boolean>of(
                  "socket-reuse-address",
                  BOOL,
                  "false",
                  "Listen although connections of an earlier process are still being closed; this"
                      + " is done in any case.",
                  (_, _) -> {})
              .at("socket-options.reuse-address"),
          Setting.of(
                  "raft-read-timeout",
                  DURATION,
                  "5s",
                  "Silence after which a peer's connection is closed; less than 5s is 5s.",
                  (all, v) -> all.timing(c -> c.peerReadNanos(v)))
              .at(""),
          Setting.of(
                  "raft-write-timeout",
                  DURATION,
                  "5s",
                  "How long a peer may take nothing; less than 5s is 5s.",
                  (all, v) -> all.timing(c -> c.peerWriteNanos(v)))
              .at(""),
          Setting.of(
              "enable-grpc-gateway",
              BOOL,
              "true",
              "Serve the API as JSON below /v3/.",
              (all, v) -> all.http(c -> c.gateway(v))),
          Setting.of(
              "feature-gates",
              FEATURES,
              "",
              "Switches features, as NAME=true,NAME=false.",
              (all, v) -> all.features(c -> c.set(v))));

  private MemberFlags() {}
}

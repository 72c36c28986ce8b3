package dev.etcdj.server.flags;

import static dev.etcdj.server.flags.ValueType.BOOL;
import static dev.etcdj.server.flags.ValueType.DURATION;
import static dev.etcdj.server.flags.ValueType.INT;
import static dev.etcdj.server.flags.ValueType.LIST;
import static dev.etcdj.server.flags.ValueType.TEXT;
import static dev.etcdj.server.flags.ValueType.URLS;
import static dev.etcdj.server.flags.ValueType.oneOf;

import dev.etcdj.server.config.RegistryConfig;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// How a member finds the others and is found.
final class ClusteringFlags {
  private static final List<Setting<?>> CLUSTER =
      List.of(
          Setting.of(
              "initial-advertise-peer-urls",
              URLS,
              "http://localhost:2380",
              "Where the other members reach this one.",
              (all, v) -> all.identity(c -> c.advertisePeerUrls(v))),
          Setting.of(
              "initial-cluster",
              TEXT,
              "",
              "Members at bootstrap, as NAME=URL,NAME=URL; if it is not given: this member alone.",
              (all, v) -> all.cluster(c -> c.initialMembers(v))),
          Setting.of(
              "initial-cluster-state",
              oneOf("new", "existing"),
              "new",
              "Whether the cluster is to be made or runs already.",
              (all, v) -> all.cluster(c -> c.state(v))),
          Setting.of(
              "initial-cluster-token",
              TEXT,
              "etcd-cluster",
              "Mixed into the ids of cluster and members.",
              (all, v) -> all.cluster(c -> c.token(v))),
          Setting.of(
              "advertise-client-urls",
              URLS,
              "http://localhost:2379",
              "Client URLs published in the member list.",
              (all, v) -> all.identity(c -> c.advertiseClientUrls(v))),
          Setting.of(
              "pre-vote",
              BOOL,
              "true",
              "Ask before an election, so that a returning member does not disturb.",
              (all, v) -> all.timing(c -> c.preVote(v))),
          Setting.of(
              "leader-priority",
              INT,
              "50",
              "From 0 to 100: leadership goes to the healthy member with the highest.",
              (all, v) -> all.timing(c -> c.leaderPriority(v))),
          Setting.of(
              "leader-fsync-limit",
              DURATION,
              "250ms",
              "A leader whose fsync p99 is above this for 5 s hands over; 0: never.",
              (all, v) -> all.timing(c -> c.leaderFsyncLimitNanos(v))),
          Setting.of(
              "strict-reconfig-check",
              BOOL,
              "true",
              "Refuse changes of members that would cost the quorum.",
              (all, v) -> all.cluster(c -> c.strictChanges(v))),
          Setting.of(
              "auto-compaction-mode",
              TEXT,
              "periodic",
              "How --auto-compaction-retention is read: periodic (time) or revision.",
              (all, v) -> all.compaction(c -> c.autoMode(v))),
          Setting.of(
              "auto-compaction-retention",
              TEXT,
              "0",
              "History to keep: a time such as 5m, bare hours, or a number of revisions; 0: all.",
              (all, v) -> all.compaction(c -> c.autoRetention(v))).defaultFor(""),
          Setting.idle(
              "v2-deprecation",
              oneOf(
                  "not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"),
              "write-only",
              "What is left of the v2 store.",
              "there is no v2 store"));

  private static final List<Setting<?>> DISCOVERY =
      List.of(
          Setting.of(
              "discovery-srv",
              TEXT,
              "",
              "Domain whose SRV records name the members.",
              (all, v) -> all.cluster(c -> c.srvDomain(v))),
          Setting.of(
              "discovery-srv-name",
              TEXT,
              "",
              "Suffix of the SRV records' service.",
              (all, v) -> all.cluster(c -> c.srvService(v))),
          Setting.of(
                  "discovery-token",
                  TEXT,
                  "",
                  "Token of the cluster to be made, in the registry of members.",
                  (all, v) -> all.cluster(c -> c.registry(r -> r.token(v))))
              .at("discovery-config.token"),
          Setting.of(
                  "discovery-endpoints",
                  LIST,
                  "",
                  "The etcd that holds the registry of members.",
                  (all, v) -> all.cluster(c -> c.registry(r -> r.endpoints(v))))
              .at("discovery-config.client.endpoints"),
          registry(
              "dial-timeout",
              DURATION,
              "2s",
              "How long connecting may take.",
              (r, v) -> r.dialNanos(v)),
          registry(
              "request-timeout",
              DURATION,
              "5s",
              "How long a request may take.",
              (r, v) -> r.requestNanos(v)),
          registry(
              "keepalive-time",
              DURATION,
              "2s",
              "Silence after which it is pinged.",
              (r, v) -> r.keepaliveNanos(v)),
          registry(
              "keepalive-timeout",
              DURATION,
              "6s",
              "How long its answer may take.",
              (r, v) -> r.keepaliveTimeoutNanos(v)),
          registry(
                  "insecure-transport",
                  BOOL,
                  "true",
                  "Whether it is spoken to without TLS.",
                  (r, v) -> r.plain(v))
              .at("discovery-config.client.secure.insecure-transport"),
          registry(
                  "insecure-skip-tls-verify",
                  BOOL,
                  "false",
                  "Take any certificate for its own.",
                  (r, v) -> r.trustsAll(v))
              .at("discovery-config.client.secure.insecure-skip-tls-verify"),
          registry("cert", TEXT, "", "Certificate to show to it.", (r, v) -> r.certificate(v))
              .at("discovery-config.client.secure.cert"),
          registry("key", TEXT, "", "Key of that certificate.", (r, v) -> r.key(v))
              .at("discovery-config.client.secure.key"),
          registry("cacert", TEXT, "", "Whose certificates it may have.", (r, v) -> r.ca(v))
              .at("discovery-config.client.secure.cacert"),
          registry("user", TEXT, "", "User for it, or user:password.", (r, v) -> r.user(v))
              .at("discovery-config.client.auth.username"),
          registry("password", TEXT, "", "Password of that user.", (r, v) -> r.password(v))
              .at("discovery-config.client.auth.password"),
          Setting.refused(
                  "discovery-fallback",
                  oneOf("exit", "proxy"),
                  "exit",
                  "What to do when discovery fails.",
                  "v2 proxy is deprecated, and --discovery-fallback can't be configured as"
                      + " \"proxy\"")
              .at(""));

  static final List<Setting<?>> ALL = Stream.concat(CLUSTER.stream(), DISCOVERY.stream()).toList();

  private ClusteringFlags() {}

  /// How the registry of members is spoken to.
  private static <T> Setting<T> registry(
      String name,
      ValueType<T> type,
      String byDefault,
      String meaning,
      BiConsumer<RegistryConfig.Builder, T> target) {
    return Setting.of(
            "discovery-" + name,
            type,
            byDefault,
            "Registry of members: " + meaning,
            (all, v) -> all.cluster(c -> c.registry(r -> target.accept(r, v))))
        .at("discovery-config.client." + name);
  }
}

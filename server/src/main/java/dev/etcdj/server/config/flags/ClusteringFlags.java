package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.BOOL;
import static dev.etcdj.server.config.flags.ValueType.DURATION;
import static dev.etcdj.server.config.flags.ValueType.INT;
import static dev.etcdj.server.config.flags.ValueType.LIST;
import static dev.etcdj.server.config.flags.ValueType.OWN_DURATION;
import static dev.etcdj.server.config.flags.ValueType.TEXT;
import static dev.etcdj.server.config.flags.ValueType.URLS;
import static dev.etcdj.server.config.flags.ValueType.oneOf;

import dev.etcdj.server.config.RegistryConfig;
import java.nio.file.Path;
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
              "Peer URLs of this member to advertise to the rest of the cluster.",
              (all, v) -> all.identity(c -> c.advertisePeerUrls(v))),
          Setting.of(
              "initial-cluster",
              TEXT,
              "",
              "Members at bootstrap, as NAME=URL,NAME=URL; if not set: only this member.",
              (all, v) -> all.cluster(c -> c.initialMembers(v))),
          Setting.of(
              "initial-cluster-state",
              oneOf("new", "existing"),
              "new",
              "new to bootstrap a cluster, existing to join a running one.",
              (all, v) -> all.cluster(c -> c.state(v))),
          Setting.of(
              "initial-cluster-token",
              TEXT,
              "etcd-cluster",
              "Token from which the cluster ID and member IDs are derived at bootstrap.",
              (all, v) -> all.cluster(c -> c.token(v))),
          Setting.of(
              "auto-join",
              BOOL,
              "false",
              "Without data, join the cluster of the members in --initial-cluster, or form it"
                  + " if all of them are empty.",
              (all, v) -> all.cluster(c -> c.autoJoin(j -> j.enabled(v)))),
          Setting.of(
              "auto-join-insecure",
              BOOL,
              "false",
              "Allow --auto-join without verified peer certificates.",
              (all, v) -> all.cluster(c -> c.autoJoin(j -> j.insecure(v)))),
          Setting.of(
              "auto-join-size-url",
              TEXT,
              "",
              "How many of the members in --initial-cluster are wanted: file:///PATH of a number,"
                  + " or the https URL of a StatefulSet's scale; if not set: all.",
              (all, v) -> all.cluster(c -> c.autoJoin(j -> j.sizeUrl(v)))),
          Setting.of(
              "auto-join-size-credentials",
              TEXT,
              "",
              "Directory with the files token and ca.crt for an https --auto-join-size-url.",
              (all, v) ->
                  all.cluster(
                      c -> c.autoJoin(j -> j.sizeCredentials(v.isEmpty() ? null : Path.of(v))))),
          Setting.of(
              "advertise-client-urls",
              URLS,
              "http://localhost:2379",
              "Client URLs of this member to advertise in the member list.",
              (all, v) -> all.identity(c -> c.advertiseClientUrls(v))),
          Setting.of(
              "pre-vote",
              BOOL,
              "true",
              "Run Raft's PreVote phase, so that a member that rejoins does not disrupt"
                  + " the leader.",
              (all, v) -> all.timing(c -> c.preVote(v))),
          Setting.of(
              "enable-lease-read",
              BOOL,
              "false",
              "Let the leader confirm linearizable reads by a lease, without a round trip. Unsafe on"
                  + " machines that can be suspended. Also named --experimental-enable-lease-read.",
              (all, v) -> all.timing(c -> c.leaseRead(v))),
          Setting.of(
              "replica",
              BOOL,
              "false",
              "Serve clients as a follower does while this member is a learner.",
              (all, v) -> all.cluster(c -> c.replica(v))),
          Setting.of(
              "leader-priority",
              INT,
              "50",
              "From 0 to 100: leadership moves to the healthy member with the highest"
                  + " priority. With 0, a member leads only if no other can.",
              (all, v) -> all.timing(c -> c.leaderPriority(v))),
          Setting.of(
              "leader-fsync-limit",
              OWN_DURATION,
              "250ms",
              "A leader whose WAL fsync p99 stays above this for 5 s transfers"
                  + " leadership; 0: never.",
              (all, v) -> all.timing(c -> c.leaderFsyncLimitNanos(v))),
          Setting.of(
              "strict-reconfig-check",
              BOOL,
              "true",
              "Reject membership changes that would cause a loss of quorum.",
              (all, v) -> all.cluster(c -> c.strictChanges(v))),
          Setting.of(
              "auto-compaction-mode",
              TEXT,
              "periodic",
              "Unit of --auto-compaction-retention: periodic (a duration) or revision.",
              (all, v) -> all.compaction(c -> c.autoMode(v))),
          Setting.of(
                  "auto-compaction-retention",
                  TEXT,
                  "0",
                  "History that auto compaction keeps: a duration such as 5m, a number of"
                      + " hours, or a number of revisions; 0: no auto compaction.",
                  (all, v) -> all.compaction(c -> c.autoRetention(v)))
              .defaultFor(""),
          Setting.idle(
              "v2-deprecation",
              // Only etcd 3.5 has not-yet, and a member is swapped with its flags unchanged.
              ValueType.someOf(
                  List.of("write-only", "write-only-skip-check", "write-only-drop-data", "gone"),
                  "not-yet"),
              "write-only",
              "Deprecation stage of the v2 store. Deprecated.",
              "there is no v2 store"));

  private static final List<Setting<?>> DISCOVERY =
      List.of(
          Setting.of(
              "discovery-srv",
              TEXT,
              "",
              "DNS domain whose SRV records list the members at bootstrap.",
              (all, v) -> all.cluster(c -> c.srvDomain(v))),
          Setting.of(
              "discovery-srv-name",
              TEXT,
              "",
              "Suffix of the service name in the SRV query.",
              (all, v) -> all.cluster(c -> c.srvService(v))),
          Setting.of(
                  "discovery-token",
                  TEXT,
                  "",
                  "Token of the new cluster in the discovery service.",
                  (all, v) -> all.cluster(c -> c.registry(r -> r.token(v))))
              .at("discovery-config.token"),
          Setting.of(
                  "discovery-endpoints",
                  LIST,
                  "",
                  "gRPC endpoints of the discovery service, which is another etcd cluster.",
                  (all, v) -> all.cluster(c -> c.registry(r -> r.endpoints(v))))
              .at("discovery-config.client.endpoints"),
          registry("dial-timeout", DURATION, "2s", "dial timeout.", (r, v) -> r.dialNanos(v)),
          registry(
              "request-timeout", DURATION, "5s", "request timeout.", (r, v) -> r.requestNanos(v)),
          registry(
              "keepalive-time",
              DURATION,
              "2s",
              "idle time before a keepalive ping.",
              (r, v) -> r.keepaliveNanos(v)),
          registry(
              "keepalive-timeout",
              DURATION,
              "6s",
              "time to wait for the response to a ping.",
              (r, v) -> r.keepaliveTimeoutNanos(v)),
          registry("insecure-transport", BOOL, "true", "connect without TLS.", (r, v) -> r.plain(v))
              .at("discovery-config.client.secure.insecure-transport"),
          registry(
                  "insecure-skip-tls-verify",
                  BOOL,
                  "false",
                  "do not verify the server's certificate.",
                  (r, v) -> r.trustsAll(v))
              .at("discovery-config.client.secure.insecure-skip-tls-verify"),
          registry("cert", TEXT, "", "client certificate file.", (r, v) -> r.certificate(v))
              .at("discovery-config.client.secure.cert"),
          registry(
                  "key",
                  TEXT,
                  "",
                  "private key file of the client certificate.",
                  (r, v) -> r.key(v))
              .at("discovery-config.client.secure.key"),
          registry(
                  "cacert",
                  TEXT,
                  "",
                  "CA file that verifies the server's certificate.",
                  (r, v) -> r.ca(v))
              .at("discovery-config.client.secure.cacert"),
          registry("user", TEXT, "", "user name, or user:password.", (r, v) -> r.user(v))
              .at("discovery-config.client.auth.username"),
          registry("password", TEXT, "", "password of the user.", (r, v) -> r.password(v))
              .at("discovery-config.client.auth.password"),
          // It has no key, because etcd's sample file sets it to proxy.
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
            "Discovery service: " + meaning,
            (all, v) -> all.cluster(c -> c.registry(r -> target.accept(r, v))))
        .at("discovery-config.client." + name);
  }
}

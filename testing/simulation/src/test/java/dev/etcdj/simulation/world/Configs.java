package dev.etcdj.simulation.world;

import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/// The settings of a simulated member. Limits and timers differ between the members, so that the
/// checks notice if one of them decides what an entry does.
final class Configs {
  static final int HEARTBEAT_MILLIS = 100;
  static final int ELECTION_MILLIS = 1_000;
  private static final long MILLI = 1_000_000L;

  /// Of three members, two add a learner when they are asked to.
  private static final int[] MAX_LEARNERS = {2, 1, 0};

  private Configs() {}

  /// One member may have slower timers, which raise its shortest lease from 2 s to 3 s. That is
  /// left out where [UnawareLeader] acts, because it times its faults by the usual timers.
  private static int heartbeatMillis(Scenario scenario, int number) {
    boolean unequal =
        scenario.shared() == null
            && scenario.leases() > 0
            && scenario.leaseReads() == Scenario.LeaseReads.NONE
            && !scenario.replaces();
    return unequal && number == 3 ? 135 : HEARTBEAT_MILLIS;
  }

  private static int priority(Scenario scenario, int number) {
    if (scenario.shared() != null && scenario.shared().priorities()) {
      return 10 * number;
    }
    return scenario.tieBreaker() && number == 2 ? 0 : 50;
  }

  /// Peer URL of the member of that number.
  static String peerUrl(int number) {
    return "http://m" + number + ":2380";
  }

  static Path walFolder(ServerConfig config) {
    return config.storage().dataDir().resolve("member").resolve("wal");
  }

  static ServerConfig of(Scenario scenario, int number) {
    return of(scenario, number, scenario.leaseReads() == Scenario.LeaseReads.ALL);
  }

  static ServerConfig of(Scenario scenario, int number, boolean leaseRead) {
    SharedCondition shared = scenario.shared();
    boolean smallQuota = shared != null && shared.kind() == SharedCondition.Kind.FULL_QUOTA;
    int heartbeatMillis = heartbeatMillis(scenario, number);
    boolean joins = number > scenario.members();
    SequencedMap<String, List<URI>> cluster = new LinkedHashMap<>();
    for (int i = 1; i <= (joins ? number : scenario.members()); i++) {
      cluster.put("m" + i, List.of(URI.create(peerUrl(i))));
    }
    List<URI> client = List.of(URI.create("http://m" + number + ":2379"));
    List<URI> peer = List.of(URI.create(peerUrl(number)));
    try {
      return ServerConfig.builder()
          .identity(
              identity ->
                  identity.name("m" + number).advertiseClientUrls(client).advertisePeerUrls(peer))
          .cluster(
              settings ->
                  settings
                      .initialMembers(cluster)
                      .token("sim")
                      .replica(scenario.isReplica(number))
                      .maxLearners(MAX_LEARNERS[number % MAX_LEARNERS.length])
                      .state(joins ? ClusterConfig.State.EXISTING : ClusterConfig.State.NEW))
          .timing(
              timing ->
                  timing
                      .heartbeatMillis(heartbeatMillis)
                      .electionMillis(heartbeatMillis * ELECTION_MILLIS / HEARTBEAT_MILLIS)
                      .preVote(scenario.preVote())
                      .leaseRead(leaseRead)
                      .leaderPriority(priority(scenario, number))
                      .leaseCheckpointNanos(1_000 * MILLI)
                      .watchProgressNotifyNanos(2_000 * MILLI))
          .features(
              features -> features.set(Map.of(Feature.LEASE_CHECKPOINT, scenario.checkpoints())))
          .storage(
              storage ->
                  storage
                      .dataDir(Path.of("/sim/m" + number))
                      .snapshotCount(scenario.snapshotCount())
                      .snapshotCatchupEntries(scenario.catchupEntries())
                      .backendBatchLimit(scenario.tinyBatches() ? 3 + number : 10_000)
                      .walSegmentBytes(scenario.segmentBytes()))
          .limits(
              limits ->
                  limits
                      .quotaBackendBytes(smallQuota ? 10_000 : 0)
                      .maxTxnOps(128 * number)
                      .maxRequestBytes((number + 1) * 768 << 10))
          .compaction(compaction -> compaction.batchLimit(5 + number).sleepNanos(5 * MILLI))
          .build();
    } catch (ConfigException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}

package dev.etcdj.server.member.assembly;

import dev.etcdj.core.node.NodeConfig;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TimingConfig;

/// Selects the settings that `core` needs from a member's configuration.
public final class NodeSettings {
  private NodeSettings() {}

  public static NodeConfig of(ServerConfig config, int maxRequestBytes) {
    TimingConfig timing = config.timing();
    boolean checkpoints = config.features().has(Feature.LEASE_CHECKPOINT);
    return new NodeConfig(
        new NodeConfig.Timing(
            timing.heartbeatNanos(),
            timing.electionNanos(),
            timing.requestTimeoutNanos(),
            checkpoints ? timing.leaseCheckpointNanos() : Long.MAX_VALUE,
            timing.watchProgressNotifyNanos()),
        new NodeConfig.Requests(
            maxRequestBytes,
            config.limits().maxTxnOps(),
            config.limits().quotaBackendBytes(),
            config.cluster().maxLearners(),
            config.features().has(Feature.FAST_LEASE_KEEP_ALIVE),
            config.features().has(Feature.PROGRESS_AFTER_READS)),
        new NodeConfig.Retention(
            config.storage().snapshotCount(), config.storage().snapshotCatchupEntries(),
            config.compaction().batchLimit(), config.compaction().sleepNanos()),
        new NodeConfig.Role(timing.preVote(), timing.leaseRead(), config.cluster().replica()));
  }
}

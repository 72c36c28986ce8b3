package dev.etcdj.server.member;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.cluster.version.VersionMonitor;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Version;

/// Wires the monitor with which the leader decides the cluster version.
final class VersionWiring {
  private final VersionMonitor monitor;

  VersionWiring(NodeWiring parts) {
    StateMachine machine = parts.core.machine();
    this.monitor =
        new VersionMonitor(
            machine.membership(),
            parts.core.raft(),
            machine.proposer(),
            parts.transport.client(),
            machine.state().downgrade(),
            Version.ETCD);
    parts.events.onTermBegan(monitor::termBegan);
  }

  void start(ServerConfig config, Timers timers) {
    monitor.start(timers, config.timing().downgradeCheckNanos());
  }
}

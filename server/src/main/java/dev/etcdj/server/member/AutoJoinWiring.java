package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.AutoJoinHost;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.transport.peer.HttpPeerCalls;
import dev.etcdj.server.transport.peer.PeerServer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Wires auto-join to a member's core, peer port, backup and lifecycle.
final class AutoJoinWiring implements AutoJoin.Host {
  private final MemberLifecycle lifecycle;
  private final AutoJoin autoJoin;
  private final CompletableFuture<Void> mayServe = new CompletableFuture<>();

  // Written by the starting thread, and read by the closing one.
  private volatile boolean started;

  AutoJoinWiring(
      MemberContext context,
      AutoJoinDecision decision,
      NodeWiring parts,
      PeerServer peerServer,
      @Nullable ContinuousBackup backup) {
    this.lifecycle = context.lifecycle();
    StateMachine machine = parts.core.machine();
    AutoJoin.Parts used =
        new AutoJoin.Parts(
            parts.core.raft(),
            machine.membership(),
            machine.proposer(),
            machine.applier()::appliedTerm,
            parts.core.health(),
            new HttpPeerCalls(parts.transport.client()),
            machine.timers(),
            context.nanoClock(),
            machine.state()::revision);
    this.autoJoin =
        new AutoJoin(context.config(), used, decision.host.context(), decision.emptyLog(), this);
    autoJoin.addPeerRoutes(peerServer::answer);
    if (backup != null) {
      backup.uploader().onlyWhile(autoJoin::isUnopposed);
    }
  }

  /// Restarts the member without its data, because the cluster has removed it.
  void removed() {
    autoJoin.removed();
  }

  /// @return completed when the member may serve clients
  CompletableFuture<Void> start() {
    started = true;
    autoJoin.start();
    return mayServe;
  }

  /// The first step of a shutdown. After a failed start the member has no vote to give.
  void leaveIfUnwanted() {
    if (started) {
      AutoJoinHost.leaveIfUnwanted(autoJoin, lifecycle.ended());
    }
  }

  /// The last step of a shutdown.
  void close() {
    autoJoin.close();
  }

  @Override
  public void mayServe() {
    mayServe.complete(null);
  }

  @Override
  public void restart(String reason) {
    lifecycle.endForRestart(reason);
  }

  @Override
  public void fail(RuntimeException cause) {
    lifecycle.fail(cause);
  }
}

package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.AutoJoinHost;
import dev.etcdj.server.autojoin.EmptyMember;
import dev.etcdj.server.autojoin.StartPlan;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.peer.HttpPeerCalls;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Connects auto-join to a member's certificates, storage, parts and lifecycle. [RunningMember]
/// calls the methods in the order in which they stand here.
final class AutoJoinWiring implements AutoJoin.Host {
  private final ServerConfig config;
  private final MemberLifecycle lifecycle;
  private final AutoJoinHost host;
  private final Deferred<AutoJoin> autoJoin = new Deferred<>();
  private final CompletableFuture<Void> mayServe = new CompletableFuture<>();
  private boolean emptyLog;

  // Written by the starting thread, and read by the closing one.
  private volatile boolean started;

  AutoJoinWiring(ServerConfig config, MemberLifecycle lifecycle) {
    this.config = config;
    this.lifecycle = lifecycle;
    this.host = new AutoJoinHost(config);
  }

  /// Blocks for as long as an empty member has to wait.
  ///
  /// @return opens the storage with `storage`, as auto-join has decided
  StorageOpener awaitDecision(StorageOpener storage) throws StartException {
    StartPlan plan = host.awaitPlan(this::emptyMember);
    return (_, options, logBytes, peers) -> {
      MemberStorage opened = storage.open(plan.config(), options, logBytes, plan.joining(peers));
      emptyLog = opened.log().memory().lastIndex() == 0;
      return opened;
    };
  }

  private EmptyMember emptyMember() throws StartException {
    Certificates certificates = Certificates.load(config, InstantSource.system());
    return new EmptyMember(
        config,
        new EmptyMember.Network(
            certificates.peers(),
            certificates.clients(),
            loops -> MemberParts.dialer(config, loops, certificates),
            certificates::close),
        RunningMember.SYSTEM_CLOCK,
        new SecureRandom()::nextLong);
  }

  /// Call it before any agent of `parts` runs.
  void attach(MemberParts parts, LongSupplier nanoClock, @Nullable ContinuousBackup backup) {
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
            nanoClock,
            machine.state()::revision);
    AutoJoin running = new AutoJoin(config, used, host.context(), emptyLog, this);
    running.addPeerRoutes(parts.peerServer::answer);
    lifecycle.onRemoval(running::removed);
    if (backup != null) {
      backup.uploader().onlyWhile(running::isUnopposed);
    }
    autoJoin.set(running);
  }

  /// @return completed when the member may serve clients
  CompletableFuture<Void> start() {
    started = true;
    autoJoin.get().start();
    return mayServe;
  }

  /// The first step of a shutdown. After a failed start the member has no vote to give.
  void leaveIfUnwanted() {
    if (started) {
      AutoJoinHost.leaveIfUnwanted(autoJoin.get(), lifecycle.ended());
    }
  }

  /// The last step of a shutdown.
  void close() {
    autoJoin.get().close();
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

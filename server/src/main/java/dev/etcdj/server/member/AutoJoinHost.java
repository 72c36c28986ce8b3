package dev.etcdj.server.member;

import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.cluster.peer.PeerCalls;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.AutoJoinFiles;
import dev.etcdj.server.member.replica.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Connects [AutoJoin] to a running member: its files, its client ports and its shutdown. Files are
/// touched on other threads than the timers', which a slow disk must not stall.
final class AutoJoinHost implements AutoJoin.Host {
  private static final Logger LOG = LoggerFactory.getLogger(AutoJoinHost.class);
  private static final Duration POLL_PERIOD = Duration.ofSeconds(1);
  private static final long SIZE_TIMEOUT_SECONDS = 10;

  /// Together with the rest of the shutdown, this fits a grace period of 60 s.
  private static final long LEAVE_TIMEOUT_SECONDS = 45;

  private final MemberLifecycle lifecycle;
  private final AutoJoinFiles files;
  private final AutoJoin autoJoin;
  private final long clusterId;
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private final AtomicBoolean recoveryRequested = new AtomicBoolean();
  private final Thread poller =
      Thread.ofVirtual().name("auto-join-requests").unstarted(this::pollRecoveryRequest);

  AutoJoinHost(
      ServerConfig config,
      MemberParts parts,
      MemberLifecycle lifecycle,
      AutoJoinFiles files,
      WantedSize size,
      AutoJoin.DataState data,
      LongSupplier nanoClock) {
    StateMachine machine = parts.replica.machine();
    this.lifecycle = lifecycle;
    this.files = files;
    this.clusterId = machine.membership().clusterId();
    AutoJoin.Parts used =
        new AutoJoin.Parts(
            parts.replica.raft(),
            machine.membership(),
            machine.proposer(),
            machine.applier()::appliedTerm,
            parts.transport::activeSince,
            PeerCalls.by(parts.transport.client()),
            machine.timers(),
            nanoClock);
    this.autoJoin = new AutoJoin(config, used, size, data, this);
    autoJoin.addPeerRoutes(parts.peerServer::answer);
    lifecycle.failOnRemovalWith(
        () ->
            new RestartRequiredException(
                "the cluster has removed this member", AutoJoin.Restart.EMPTY));
  }

  /// @return completed when the member may serve clients
  CompletableFuture<Void> start() {
    poller.start();
    autoJoin.start();
    return joined;
  }

  @Override
  public void mayServe() {
    Thread.ofVirtual()
        .name("auto-join-joined")
        .start(
            () -> {
              try {
                files.endJoining();
                joined.complete(null);
              } catch (IOException | RuntimeException e) {
                lifecycle.fail(e);
              }
            });
  }

  private void pollRecoveryRequest() {
    try {
      while (true) {
        if (files.takeRecoveryRequest()) {
          recoveryRequested.set(true);
        }
        Thread.sleep(POLL_PERIOD);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      LOG.atError()
          .addKeyValue("error", e.toString())
          .log("auto-join: cannot take the request to recover the quorum");
    }
  }

  @Override
  public boolean takeRecoveryRequest() {
    return recoveryRequested.getAndSet(false);
  }

  @Override
  public void restart(AutoJoin.Restart how) {
    String reason =
        switch (how) {
          case EMPTY -> "no cluster expects this member any more";
          case WITH_DATA -> "the first member runs in another cluster";
          case AS_ONLY_MEMBER -> "the operator has asked to recover the quorum";
        };
    lifecycle.fail(new RestartRequiredException(reason, how));
  }

  /// Blocks until the member is removed, if the wanted size excludes it. The first step of a
  /// shutdown.
  void leaveIfUnwanted() {
    if (poller.getState() == Thread.State.NEW) {
      return; // The start has failed, so the member has no vote to give.
    }
    CompletableFuture<Boolean> unwanted = new CompletableFuture<>();
    autoJoin.isUnwanted(unwanted::complete);
    if (!unwanted.completeOnTimeout(false, SIZE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join()) {
      return;
    }
    LOG.info("auto-join: the wanted size excludes this member, so it stops once it is removed");
    boolean ended =
        lifecycle
            .failure()
            .thenApply(_ -> true)
            .completeOnTimeout(false, LEAVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .join();
    if (!ended) {
      LOG.error(
          "auto-join: this member stops without having been removed; if the others lose their"
              + " quorum, raise the size again so that it returns");
    }
  }

  /// Sets the data aside if the member is to restart empty. The last step of a shutdown.
  void close() {
    poller.interrupt();
    if (lifecycle.hasFailed()
        && lifecycle.failure().join() instanceof RestartRequiredException restart
        && restart.how() == AutoJoin.Restart.EMPTY) {
      try {
        LOG.atInfo()
            .addKeyValue("path", files.setAside(clusterId))
            .log("auto-join: set the data of the removed member aside");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

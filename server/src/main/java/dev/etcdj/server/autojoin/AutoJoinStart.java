package dev.etcdj.server.autojoin;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.server.autojoin.Joiner.Decision;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.Exclusion;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// The start of a member with `--auto-join`: look at the data directory, ask the peers, carry out
/// the decision or wait, and begin again. Data may appear at any time, by a late mount or by the
/// operator's restore, and the member then starts with it. All state belongs to the timers' thread.
public final class AutoJoinStart {
  private static final Logger LOG = LoggerFactory.getLogger(AutoJoinStart.class);
  private static final long PAUSE_NANOS = 500_000_000L;
  private static final long RESTORE_RETRY_NANOS = 5_000_000_000L;
  private static final int ROUNDS_PER_LOG_LINE = 60;

  /// The pauses between restores are ten times as long.
  private static final int RESTORES_PER_LOG_LINE = 6;

  private final ServerConfig config;
  private final JoinContext context;
  private final AutoJoinFiles files;
  private final Timers timers;
  private final Joiner joiner;
  private final AdviceLog waits;
  private final AdviceLog restores;
  private final CompletableFuture<StartPlan> plan = new CompletableFuture<>();

  private interface Action {
    void run() throws IOException, StartException;
  }

  /// @param random uniformly distributed, and different in every process
  public AutoJoinStart(
      ServerConfig config,
      JoinContext context,
      PeerCalls calls,
      Timers timers,
      LongSupplier random) {
    this.config = config;
    this.context = context;
    this.files = context.files();
    this.timers = timers;
    this.joiner = new Joiner(config, calls, context.size(), timers, random);
    this.waits = new AdviceLog(context.advice(), ROUNDS_PER_LOG_LINE);
    this.restores = new AdviceLog(context.advice(), RESTORES_PER_LOG_LINE);
  }

  /// Returns the plan of a member that has data, or null if it is empty. It needs no peer.
  static @Nullable StartPlan withData(ServerConfig config, AutoJoinFiles files) throws IOException {
    if (!files.hasData()) {
      return null;
    }
    // A request to a stopped member may be of any age, and the cluster may be healthy by now.
    for (OperatorRequest request : OperatorRequest.values()) {
      if (files.isPending(request)) {
        files.withdraw(request);
        files.answer(
            request,
            new AutoJoinFiles.Outcome(false, "it has only just started; see what its log advises"));
        LOG.atWarn()
            .addKeyValue("request", request.label())
            .log("auto-join: ignored a request that was made before this member started");
      }
    }
    return new StartPlan(config.withCluster(config.cluster().existing()), null);
  }

  /// Begins the sequence. Call it once, before the timers run.
  ///
  /// @return complete at once if the member has data. It fails with a [StartException]
  public CompletableFuture<StartPlan> run() {
    attempt(
        () -> {
          if (isEmpty()) {
            files.requireWritable();
            after(0, this::beginRound);
          }
        });
    return plan;
  }

  /// Serves [JoinMessages#STATUS_PATH]. Any thread.
  public void serveStatus(byte[] request, PeerCalls.ResponseCallback answer) {
    joiner.serveStatus(answer);
  }

  /// Completes the plan if the member has data.
  private boolean isEmpty() throws IOException, StartException {
    StartPlan found = withData(config, files);
    if (found != null) {
      plan.complete(found);
      return false;
    }
    files.abandonJoining();
    joiner.setExclusion(files.exclusion());
    return true;
  }

  /// Whether the directory is auto-join's to fill. If not, the plan is complete or a round is due.
  private boolean mayFill() throws IOException, StartException {
    if (!isEmpty()) {
      return false;
    }
    if (files.isRestoring()) {
      String dataDir = config.storage().dataDir().toAbsolutePath().toString();
      pause(
          new Advice(
              Advice.Step.FINISH_RESTORE,
              List.of(config.identity().name()),
              "a restore into %s is running, or was cut off".formatted(dataDir),
              "let it finish or run it again; to give it up, run `%s`"
                  .formatted(OperatorRequest.SET_ASIDE.command(dataDir))));
      return false;
    }
    return true;
  }

  private void beginRound() throws IOException, StartException {
    if (mayFill()) {
      Exclusion exclusion = joiner.exclusion();
      joiner.decide(decision -> attempt(() -> carryOut(decision, exclusion)));
    }
  }

  /// @param exclusion on which the decision rests; a late mount can bring another
  private void carryOut(Decision decision, @Nullable Exclusion exclusion)
      throws IOException, StartException {
    if (!mayFill()) {
      return;
    }
    if (!Objects.equals(exclusion, joiner.exclusion())) {
      after(0, this::beginRound);
      return;
    }
    switch (decision) {
      case Decision.Wait(Advice advice) -> pause(advice);
      case Decision.Join(long clusterId, long memberId) -> {
        files.beginJoining();
        LOG.atInfo()
            .addKeyValue("cluster-id", MemberIds.hex(clusterId))
            .addKeyValue("local-member-id", MemberIds.hex(memberId))
            .log("auto-join: joining the cluster as a learner");
        plan.complete(
            new StartPlan(
                config.withCluster(config.cluster().existing()),
                new InitialCluster(memberId, clusterId, List.of())));
      }
      case Decision.Form(String token) -> {
        files.beginJoining();
        ServerConfig founding =
            config.withCluster(config.cluster().founding(config.identity(), token));
        context.blocking().execute(() -> attempt(() -> restore(founding)));
      }
    }
  }

  /// Runs on the blocking executor.
  private void restore(ServerConfig founding) throws StartException {
    try {
      context.backup().restore(founding);
    } catch (IOException e) {
      after(0, () -> restoreFailed(e));
      return;
    } catch (StartException e) {
      if (!files.hasData()) {
        throw e;
      }
      after(0, this::beginRound);
      return;
    }
    after(
        0,
        () -> {
          LOG.info("auto-join: all wanted members are empty, so this member forms a cluster");
          plan.complete(new StartPlan(founding, InitialCluster.of(founding)));
        });
  }

  private void restoreFailed(IOException cause) throws IOException, StartException {
    if (!isEmpty()) {
      return;
    }
    restores.give(
        Level.ERROR,
        "cannot restore the backup, so no cluster forms yet",
        new Advice(
            Advice.Step.FIX_BACKUP,
            List.of(config.identity().name()),
            String.valueOf(cause.getMessage()),
            "correct what the reason names, or mount this member's volume; it tries again by itself"));
    // Members with data may appear while the object store is down, so all are asked again.
    after(RESTORE_RETRY_NANOS, this::beginRound);
  }

  private void pause(Advice advice) {
    waits.give(Level.INFO, "this member is empty and waits", advice);
    after(PAUSE_NANOS, this::beginRound);
  }

  private void after(long nanos, Action action) {
    var _ = timers.after(nanos, () -> attempt(action));
  }

  private void attempt(Action action) {
    try {
      action.run();
    } catch (IOException e) {
      plan.completeExceptionally(cannotStart(e));
    } catch (StartException | RuntimeException e) {
      plan.completeExceptionally(e);
    }
  }

  static StartException cannotStart(IOException cause) {
    return new StartException("auto-join cannot start: " + cause, cause);
  }
}

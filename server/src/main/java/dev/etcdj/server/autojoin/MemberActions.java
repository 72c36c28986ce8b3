package dev.etcdj.server.autojoin;

import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles.Outcome;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles.Taken;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out what [ClusterMonitor] decides. It is called on the timers' thread, which a slow disk
/// must not stall, so files are touched on the blocking executor or after the member has stopped.
final class MemberActions {
  private static final Logger LOG = LoggerFactory.getLogger(MemberActions.class);
  private static final long LOOK_PERIOD_NANOS = 500_000_000L;

  /// A request, with the revision that the backup had just then; 0 if unknown or not needed.
  record Requested(Taken taken, long newestInBackup) {}

  private interface FileWork {
    void run() throws IOException;
  }

  private final AutoJoin.Parts parts;
  private final JoinContext context;
  private final AutoJoinFiles files;
  private final AutoJoin.Host host;

  private boolean looking;
  private boolean lookFailed;
  private long nextLookNanos;

  /// Null until auto-join stops the member. The closing thread reads it.
  private volatile @Nullable FileWork afterStop;

  MemberActions(AutoJoin.Parts parts, JoinContext context, AutoJoin.Host host) {
    this.parts = parts;
    this.context = context;
    this.files = context.files();
    this.host = host;
    this.nextLookNanos = parts.nanoClock().getAsLong();
  }

  boolean isStopping() {
    return afterStop != null;
  }

  void serve() {
    long clusterId = parts.membership().clusterId();
    long revision = parts.revision().getAsLong();
    context.blocking().execute(() -> finishJoining(clusterId, revision));
  }

  private void finishJoining(long clusterId, long revision) {
    boolean joined = files.isJoining();
    try {
      files.endJoining();
      files.forgetRemoval();
    } catch (IOException e) {
      host.fail(new UncheckedIOException(e));
      return;
    }
    if (joined) {
      bestEffort("delete a replaced copy", () -> files.deleteReplaced(clusterId, revision));
    }
    host.mayServe();
  }

  /// Looks for the operator's request, if a look is due.
  ///
  /// @param found is called on the timers' thread
  void lookForRequest(Consumer<Requested> found) {
    if (looking || parts.nanoClock().getAsLong() - nextLookNanos < 0) {
      return;
    }
    looking = true;
    context
        .blocking()
        .execute(
            () -> {
              Requested requested = takeRequest();
              parts.run(
                  () -> {
                    looking = false;
                    nextLookNanos = parts.nanoClock().getAsLong() + LOOK_PERIOD_NANOS;
                    if (requested != null) {
                      found.accept(requested);
                    }
                  });
            });
  }

  /// The backup is read before the peers are asked, so that a slow store cannot age the decision.
  private @Nullable Requested takeRequest() {
    Taken taken;
    try {
      taken = files.takeRequest();
      lookFailed = false;
    } catch (IOException | RuntimeException e) {
      if (!lookFailed) {
        warn("take the operator's request", e);
      }
      lookFailed = true;
      return null;
    }
    if (taken == null) {
      return null;
    }
    if (taken.request() == OperatorRequest.RECOVER_QUORUM) {
      try {
        return new Requested(taken, context.backup().newestRevision());
      } catch (IOException | RuntimeException e) {
        warn("tell whether the backup has more than this member", e);
      }
    }
    return new Requested(taken, 0);
  }

  void refuse(OperatorRequest request, String reason) {
    LOG.atWarn()
        .addKeyValue("request", request.label())
        .addKeyValue("reason", reason)
        .log("auto-join: refused the operator's request");
    context.blocking().execute(() -> answer(request, false, reason));
  }

  /// Restarts the member as it is, which closes its client ports.
  void restart(String reason) {
    stop(reason, () -> {});
  }

  /// @param revision 0 if the member's log has never held an entry
  void restartRemoved(String reason, long revision) {
    long clusterId = parts.membership().clusterId();
    stop(reason, () -> files.setAsideRemoved(clusterId, revision));
  }

  void restartEmpty() {
    stop(
        "the operator has asked to set its data aside",
        () -> {
          String text = "The data is in %s, and the member starts again without it.";
          answer(OperatorRequest.SET_ASIDE, true, text.formatted(files.setAside()));
        });
  }

  /// Restarts the member as the only voter.
  ///
  /// @param highestKnown the highest revision of any member
  void recover(long highestKnown, long backupRevision) {
    long own = parts.revision().getAsLong();
    String text =
        "The member continues as the only voter with the keys of revision %d, and raises the revision%s."
            .formatted(own, Survey.backupNote(own, backupRevision));
    LOG.atWarn().addKeyValue("outcome", text).log("auto-join: recovering the quorum");
    stop(
        "the operator has asked to recover the quorum",
        () -> {
          files.recoverAtNextStart(highestKnown);
          answer(OperatorRequest.RECOVER_QUORUM, true, text);
        });
  }

  private void stop(String reason, FileWork then) {
    if (afterStop == null) {
      afterStop = then;
      host.restart(reason);
    }
  }

  /// Leaves the data directory as the next start needs it. Runs on the closing thread.
  void memberStopped() {
    FileWork work = afterStop;
    try {
      if (work != null) {
        work.run();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void answer(OperatorRequest request, boolean done, String text) {
    bestEffort("answer the operator", () -> files.answer(request, new Outcome(done, text)));
  }

  private static void bestEffort(String what, FileWork work) {
    try {
      work.run();
    } catch (IOException | RuntimeException e) {
      warn(what, e);
    }
  }

  private static void warn(String what, Exception cause) {
    LOG.atWarn().addKeyValue("error", cause.toString()).log("auto-join: cannot " + what);
  }
}

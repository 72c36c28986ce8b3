package dev.etcdj.server.backup.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.WrongKeyException;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a member's [BackupHealth], and logs it, so that logs, metrics and `backup status` say the
/// same. Thread-safe; it never waits for the store.
final class BackupReport {
  private static final Logger LOG = LoggerFactory.getLogger(BackupReport.class);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long REFUSAL_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  /// More than another member needs to step in.
  private static final double BEHIND_SECONDS = 10;

  /// Keeps the age that a wrong clock gives within the range of nanoseconds.
  private static final long MAX_AGE_MILLIS = TimeUnit.DAYS.toMillis(10_000);

  private static final String OWN_URL = "give this cluster a --backup-url of its own";
  private static final String CHECK_STORE =
      "make the object store at --backup-url readable and writable for this member";

  private final LongSupplier nanoClock;
  private final BooleanSupplier isStopping;
  private final long startNanos;

  /// When each message was last logged.
  @GuardedBy("this")
  private final Map<String, Long> loggedNanos = new HashMap<>();

  @GuardedBy("this")
  private Finding finding =
      new Finding(State.WAITING, "the member has not read the backup yet", "wait a moment");

  @GuardedBy("this")
  private long restorableNanos;

  @GuardedBy("this")
  private @Nullable BackupPoint restorable;

  @GuardedBy("this")
  private @Nullable BackupPoint snapshot;

  @GuardedBy("this")
  private boolean isUploader;

  @GuardedBy("this")
  private boolean isRefused;

  @GuardedBy("this")
  private long failures;

  @GuardedBy("this")
  private long breaks;

  /// It overrides `finding`. Uploads go on meanwhile, so that nothing is missing when the key
  /// returns.
  @GuardedBy("this")
  private @Nullable Finding keyFinding;

  private record Finding(State state, String reason, String remedy) {}

  /// @param isStopping whether the member has ended its requests to the store
  BackupReport(LongSupplier nanoClock, BooleanSupplier isStopping) {
    this.isStopping = isStopping;
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
    this.restorableNanos = startNanos;
  }

  /// The backup holds this cluster's log up to `head`, and a snapshot leads there.
  ///
  /// @param asOfNanos the cluster had that state then
  synchronized void restorable(LogHeader head, long asOfNanos) {
    if (keyFinding != null) {
      return;
    }
    restorable = head.end();
    restorableNanos += Math.max(0, asOfNanos - restorableNanos);
  }

  /// @param problem why the key file cannot restore the backup; null if it can
  synchronized void keyFile(@Nullable String problem) {
    String remedy =
        "put the former keys back into --backup-encryption-key-file; if they are lost, restart the members with another --backup-url";
    keyFinding = problem == null ? null : new Finding(State.FAILING, problem, remedy);
    if (problem != null && isDue(remedy, WARNING_INTERVAL_NANOS)) {
      LOG.atError()
          .addKeyValue("reason", problem)
          .addKeyValue("remedy", remedy)
          .log("the backup cannot be restored with the key file");
    }
  }

  /// What this member took for restorable is not.
  synchronized void lost() {
    restorable = null;
    restorableNanos = startNanos;
  }

  /// This member has only the writer's wall clock to tell how old the restorable state is.
  synchronized void estimateAge(long ageMillis) {
    if (restorable == null) {
      long asOfNanos =
          nanoClock.getAsLong()
              - TimeUnit.MILLISECONDS.toNanos(Math.clamp(ageMillis, 0, MAX_AGE_MILLIS));
      restorableNanos += Math.min(0, asOfNanos - restorableNanos);
    }
  }

  /// The chain has no known break.
  synchronized void healthy() {
    if (restorable == null) {
      waiting(
          "this member has not yet seen the backup hold the cluster's state",
          "wait a moment; if that does not help, check the object store and the quorum");
      return;
    }
    if (finding.state == State.FAILING || finding.state == State.UNRESTORABLE) {
      if (isDue("restorable", WARNING_INTERVAL_NANOS)) {
        LOG.info("the backup can be restored");
      }
    }
    set(new Finding(State.HEALTHY, "", ""));
  }

  /// @param failure why the last snapshot has failed; null if it has not
  synchronized void needsSnapshot(@Nullable String failure) {
    String reason = "no complete snapshot leads to the newest writes";
    set(
        failure == null
            ? new Finding(State.UNRESTORABLE, reason, "wait until a member has uploaded one")
            : new Finding(State.UNRESTORABLE, reason + ": " + failure, CHECK_STORE));
  }

  synchronized void broken(String reason) {
    breaks++;
    lost();
    LOG.atError()
        .addKeyValue("reason", reason)
        .addKeyValue("remedy", "none is needed; find out what removes or changes objects")
        .log("the backup cannot be restored, so a new snapshot follows");
  }

  synchronized void waiting(String reason, String remedy) {
    set(new Finding(State.WAITING, reason, remedy));
  }

  /// The member cannot compare its log with the backup yet.
  synchronized void catchesUp(boolean hasLeader, String reason) {
    if (hasLeader) {
      waiting(reason, "let it catch up with the leader");
    } else {
      waiting("this member has no leader", "start the other members, or recover the quorum");
    }
  }

  synchronized void refusedAsCopy() {
    refused("this cluster is a copy, which writes to no other cluster's backup", OWN_URL);
  }

  /// A claim would stop the other cluster, so it is not advised while that one may be uploading.
  ///
  /// @param hasUploaded whether this member has seen an object of the other cluster arrive
  synchronized void refusedByRecent(LogHeader head, boolean hasUploaded) {
    if (hasUploaded) {
      refused("another cluster is uploading to it, and has reached " + head.end(), OWN_URL);
    } else {
      refused(
          "it ends at %s, and the cluster that wrote that may still upload".formatted(head.end()),
          "ask again in 40 s");
    }
  }

  /// @param revision this cluster's
  synchronized void refusedBySilent(LogHeader head, long revision) {
    refused(
        "it ends at %s, and this cluster, at revision %d, does not continue that history"
            .formatted(head.end(), revision),
        "if this cluster is to replace the other one, run `etcdctl-j backup claim`, which stops that one; to get the other one's keys instead, follow \"Restore the cluster\" in \"What to do when\"");
  }

  @GuardedBy("this")
  private void refused(String reason, String remedy) {
    if (isDue(remedy, REFUSAL_INTERVAL_NANOS)) {
      LOG.atError()
          .addKeyValue("reason", reason)
          .addKeyValue("remedy", remedy)
          .log("the backup belongs to another cluster, so this one is not backed up");
    }
    lost();
    set(new Finding(State.REFUSED, reason, remedy));
  }

  synchronized void failing(String reason) {
    finding = new Finding(State.FAILING, reason, CHECK_STORE);
  }

  /// A step of the uploader has failed.
  synchronized void stepFailed(Throwable why) {
    failed("failed to update the backup", why);
    finding = new Finding(State.FAILING, text(why), remedy(why));
  }

  /// Counts the failure, and logs each `what` at most every 30 s. Work that a shutdown has ended
  /// is no failure of the store.
  synchronized void failed(String what, Throwable why) {
    if (isStopping.getAsBoolean()) {
      return;
    }
    failures++;
    if (isDue(what, WARNING_INTERVAL_NANOS)) {
      LOG.atWarn().addKeyValue("error", text(why)).addKeyValue("remedy", remedy(why)).log(what);
    }
  }

  static String text(Throwable why) {
    boolean isPlain = why.getClass() == IOException.class || why instanceof WrongKeyException;
    return isPlain ? String.valueOf(why.getMessage()) : why.toString();
  }

  private static String remedy(Throwable why) {
    return why instanceof WrongKeyException
        ? "give --backup-encryption-key-file the backup's keys; to turn encryption on or off, use"
            + " another --backup-url"
        : CHECK_STORE;
  }

  @GuardedBy("this")
  private void set(Finding next) {
    finding = next;
    isRefused = next.state == State.REFUSED;
  }

  @GuardedBy("this")
  private boolean isDue(String message, long intervalNanos) {
    long now = nanoClock.getAsLong();
    loggedNanos.values().removeIf(then -> now - then >= REFUSAL_INTERVAL_NANOS);
    Long last = loggedNanos.get(message);
    if (last != null && now - last < intervalNanos) {
      return false;
    }
    loggedNanos.put(message, now);
    return true;
  }

  synchronized void observe(boolean uploads, @Nullable SnapshotManifest newest) {
    isUploader = uploads;
    snapshot = newest == null ? null : newest.point();
  }

  synchronized BackupHealth health() {
    double ageSeconds = (nanoClock.getAsLong() - restorableNanos) / 1e9;
    Finding now =
        finding.state == State.HEALTHY && ageSeconds > BEHIND_SECONDS
            ? new Finding(
                State.BEHIND,
                "the object store is slow, or this member has lost touch with the cluster",
                "check the object store and `etcdctl-j endpoint health`")
            : finding;
    now = keyFinding == null ? now : keyFinding;
    return new BackupHealth(
        now.state, now.reason, now.remedy, ageSeconds, isUploader, restorable, snapshot);
  }

  /// It stays true while the store cannot be read.
  synchronized boolean isRefused() {
    return isRefused;
  }

  synchronized long failures() {
    return failures;
  }

  synchronized long breaks() {
    return breaks;
  }
}

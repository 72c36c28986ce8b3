package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MILLI;
import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.upload.BackupHealth;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Restores the backup, and compares the result with what the client has seen: [Rule#HEALTH],
/// [Rule#RESTORES], and [Rule#DELETES] for objects.
final class BackupChecks {
  /// How long members without other trouble may take to notice damage: three rounds of their check.
  private static final long NOTICE_NANOS = 50 * SECOND;

  /// The precision of a time and of an age, and the time that an entry takes to a follower.
  private static final long TOLERANCE_NANOS = 2_500 * MILLI;

  private final PodWorld world;

  /// Each error that a wall clock has had.
  private final List<Long> clockErrorsMillis = new ArrayList<>(List.of(0L));

  /// Since when no fault keeps the members from checking their backup; `Long.MAX_VALUE` until then.
  long calmSinceNanos;

  /// Some revisions may be known only to another backup than the current one.
  boolean hasUsedOtherUrl;

  BackupChecks(PodWorld world) {
    this.world = world;
  }

  void clockJumped(long errorMillis) {
    clockErrorsMillis.add(errorMillis);
  }

  boolean hasClockJumped() {
    return clockErrorsMillis.size() > 1;
  }

  /// Whether the backup may fail to tell a recovery of the last one, or to keep its revision.
  boolean isBlind() {
    Share share = world.settings.share();
    return share == null || share.fault() != Share.Fault.NONE || hasUsedOtherUrl;
  }

  void deleted(PodProcess caller, String object, Share.Stored stored) {
    boolean isTemporary = !object.startsWith("log/") && !object.startsWith("snapshots/");
    if (isTemporary && stored.writer() == caller) {
      return;
    }
    world.count("objects expired");
    long ageNanos = world.time.now() - stored.sinceNanos();
    world.require(
        ageNanos > world.retentionNanos - 15 * SECOND,
        Rule.DELETES,
        () -> "%s deletes %s after %d s".formatted(caller.pod, object, ageNanos / SECOND));
  }

  void foundEmpty(Share share, boolean hadSnapshot) {
    world.require(
        !hadSnapshot || !share.hasSnapshot(),
        Rule.RESTORES,
        () -> "the founder takes " + share + " for empty");
  }

  /// Checks what the member says of its backup.
  ///
  /// @return whether it calls the backup healthy, and is right
  boolean checkHealth(Pod pod) {
    BackupHealth health = pod.runs() ? pod.process.backup.uploader.status() : null;
    if (health == null || health.state() != BackupHealth.State.HEALTHY) {
      return false;
    }
    Share share = pod.settings.share();
    String problem = contradict(pod, health);
    long since = Math.max(share.damagedNanos, calmSinceNanos);
    boolean isExcused =
        share.damagedNanos != Share.INTACT && world.time.now() - since < NOTICE_NANOS;
    world.require(
        problem == null || isExcused,
        Rule.HEALTH,
        () -> pod + " says " + health + ", but " + problem);
    world.count(problem == null ? "healthy backups restored" : "breaks not noticed yet");
    return problem == null;
  }

  private String contradict(Pod pod, BackupHealth health) {
    Write restored;
    try {
      restored = restoreNewest(pod.settings.share().open(null)).state;
    } catch (IOException e) {
      return e.getMessage();
    }
    long asOfNanos = world.time.now() - (long) (health.ageSeconds() * SECOND) - TOLERANCE_NANOS;
    Write needed = pod.data().state;
    while (needed.parent != null && needed.acknowledgedNanos > asOfNanos) {
      needed = needed.parent;
    }
    return restored.includes(needed) ? null : "a restore gives " + restored + " without " + needed;
  }

  private MemoryRestore restoreNewest(Backup backup) throws IOException {
    Optional<BackupPoint> newest = backup.newest();
    if (newest.isEmpty()) {
      throw new IOException("it has no snapshot");
    }
    return new MemoryRestore(world, backup, RestoreTarget.at(newest.get()));
  }

  /// Runs one of the operator's commands on the backup, for a state that the client has seen
  /// since `sinceNanos`.
  void tryCommand(Share share, long sinceNanos) {
    List<Write> seen =
        world.checks.acknowledged.stream()
            .filter(one -> one.acknowledgedNanos >= sinceNanos)
            .toList();
    if (seen.isEmpty()) {
      return;
    }
    Write write = seen.get(world.random.nextInt(seen.size()));
    Backup backup = share.open(null);
    try {
      switch (world.random.nextInt(6)) {
        case 0 -> verify(backup);
        case 1 -> restoreRevision(backup, write);
        case 2 -> checkAge(restoreNewest(backup));
        default -> restoreTime(backup, write.acknowledgedNanos + world.random.nextLong(SECOND));
      }
    } catch (IOException _) {
      world.count("restores refused");
    }
  }

  private void verify(Backup backup) throws IOException {
    BackupVerification found = BackupVerification.of(backup, (_, _, _) -> {});
    if (!found.isNewestRestorable() || !found.problems().isEmpty()) {
      world.count("breaks found by verify");
      return;
    }
    try {
      BackupPoint beyond = restoreNewest(backup).restored.beyond();
      world.require(
          beyond == null, Rule.HEALTH, () -> "verify passes, but a restore lacks " + beyond);
    } catch (IOException e) {
      world.require(false, Rule.HEALTH, () -> "verify passes, but " + e.getMessage());
    }
  }

  /// A result that is said to be newer than it is hides lost writes.
  private void checkAge(MemoryRestore restore) {
    BackupPoint point = restore.restored.point();
    long nanos = (point.timeMillis() - WallClock.trueMillis(0)) * MILLI;
    world.count("restores of the newest state");
    world.require(
        clockErrorsMillis.stream()
            .anyMatch(error -> isStateAt(restore.state, nanos - error * MILLI)),
        Rule.RESTORES,
        () ->
            "%s is dated %s; the client had seen %s"
                .formatted(restore.state, point, seenAt(nanos)));
  }

  private void restoreRevision(Backup backup, Write write) throws IOException {
    RestoreTarget target = new RestoreTarget(RestoreTarget.Unit.REVISION, write.revision, 0);
    MemoryRestore restore = new MemoryRestore(world, backup, target);
    world.count("restores by revision");
    world.require(
        restore.revision == write.revision,
        Rule.RESTORES,
        () -> "%s gives revision %d".formatted(target, restore.revision));
  }

  /// The time is one that a member's clock showed. The result must be the state of a moment at
  /// which a clock could show it.
  private void restoreTime(Backup backup, long nanos) throws IOException {
    long errorMillis = clockErrorsMillis.get(world.random.nextInt(clockErrorsMillis.size()));
    long millis = WallClock.trueMillis(nanos) + errorMillis;
    RestoreTarget target = new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, millis, 0);
    Write state = new MemoryRestore(world, backup, target).state;
    world.count("restores by time");
    world.require(
        clockErrorsMillis.stream()
            .anyMatch(other -> isStateAt(state, nanos + (errorMillis - other) * MILLI)),
        Rule.RESTORES,
        () ->
            "%s (%d ms, clock error %d ms) gives %s, proposed at %d ms; the client had seen %s"
                .formatted(
                    target,
                    nanos / MILLI,
                    errorMillis,
                    state,
                    state.proposedNanos / MILLI,
                    seenAt(nanos)));
  }

  private boolean isStateAt(Write state, long nanos) {
    if (state.proposedNanos > nanos + TOLERANCE_NANOS
        || nanos > world.time.now() + TOLERANCE_NANOS) {
      return false;
    }
    Write seen = seenAt(nanos - TOLERANCE_NANOS);
    return seen == null
        || state.includes(seen)
        || world.checks.recoveryNanos.stream()
            .anyMatch(at -> seen.acknowledgedNanos < at && at < nanos + TOLERANCE_NANOS);
  }

  private Write seenAt(long nanos) {
    return world.checks.acknowledged.reversed().stream()
        .filter(write -> write.acknowledgedNanos <= nanos)
        .findFirst()
        .orElse(null);
  }
}

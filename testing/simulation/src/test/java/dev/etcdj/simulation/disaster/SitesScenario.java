package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.durable.QuorumRecovery;
import java.util.List;
import java.util.SplittableRandom;

/// The end of a run, which begins with a cluster and a backup that work. A drill may run beside the
/// cluster. Then the cluster is replaced, by a restore at another site, by auto-join there, or by
/// a recovery of one member, and it returns at any moment: before, during or after that, or it has
/// never stopped.
final class SitesScenario {
  private final PodWorld old;
  private final SplittableRandom random;
  private final Share share;

  SitesScenario(PodWorld old) {
    this.old = old;
    this.random = old.random;
    this.share = old.settings.share();
  }

  void run() {
    old.operator.forgetLogs();
    if (!ownsBackup()) {
      return;
    }
    if (random.nextInt(3) == 0) {
      drill();
    }
    if (random.nextInt(6) == 0) {
      installElsewhere();
    } else if (!old.hasAutoJoin && old.size > 1 && random.nextBoolean()) {
      recoverOneMember();
    } else if (random.nextBoolean()) {
      followAdvice();
    } else {
      takeOver();
    }
  }

  /// The members may not have noticed the last fault of their store yet.
  private boolean ownsBackup() {
    Backup.Range range = share.fault() == Share.Fault.NONE ? old.page.lastRange(share) : null;
    if (range == null) {
      return false;
    }
    TimelineClaim owner = TimelineClaim.owner(range.snapshot().timelineId());
    return old.wanted().stream().allMatch(pod -> pod.data().claims.contains(owner));
  }

  /// A copy runs with the original's backup URL. The original may be cut off from the store for so
  /// long that it misses its heartbeat. The operator claims the backup for the copy, or does what
  /// its status says.
  private void drill() {
    PodWorld copy = restoreElsewhere(false, "drills");
    if (random.nextBoolean()) {
      old.count("drills beside an unreachable backup");
      old.reachesStore = false;
      old.runFor(random.nextLong(50 * SECOND));
    } else {
      disturb(old, 8);
    }
    if (random.nextBoolean()) {
      copy.operator.readBackupStatus();
    }
    for (Pod pod : copy.wanted()) {
      if (pod.serves()) {
        old.count("claims by a copy");
        var _ = pod.process.backup.uploader.requestClaim();
      }
    }
    old.runFor(random.nextLong(4 * SECOND));
    old.reachesStore = true;
    // The original checks its backup at least once, at its start or after a period.
    old.anyPod().crash();
    old.runFor(random.nextLong(8 * SECOND));
    stop(copy);
    old.await(
        "the cluster is not backed up after a drill", () -> old.isSettled() && isBackedUp(old));
  }

  /// Empty members with auto-join get the same backup URL, and nobody runs a command. They must
  /// leave a cluster alone that uploads, and replace one that does not.
  private void installElsewhere() {
    long damagedNanos = share.damagedNanos;
    PodWorld site = old.newSite();
    site.settings = old.settings.withListed(1);
    if (old.backupChecks.hasClockJumped()) {
      stop(old);
    }
    site.grow(1);
    old.runFor(random.nextLong(12 * SECOND));
    Pod founder = site.pods.getFirst();
    if (old.pods.getFirst().exists) {
      old.count("founders beside a cluster that uploads");
      old.require(founder.data() == null, Rule.NO_FALSE_FENCE, founder::state);
    }
    stop(old);
    old.await(
        "the founder does not restore the backup",
        () -> founder.serves() || share.damagedNanos != damagedNanos);
    if (!founder.serves()) {
      // A late upload has replaced an object, and only an operator may accept an older state.
      return;
    }
    old.count("sites replaced by auto-join");
    old.provenSinceNanos = old.time.now();
    old.wanted().forEach(Pod::start);
    old.await("a replaced member keeps running", () -> isOut(old.wanted()));
    old.await("the founder is not backed up", () -> isBackedUp(site));
  }

  private void takeOver() {
    long returnNanos = random.nextLong(12 * SECOND);
    switch (random.nextInt(4)) {
      case 0 -> old.count("old sites that never stop");
      case 1 -> {
        old.count("old sites that are cut off");
        old.reachesStore = false;
        old.time.after(returnNanos, () -> old.reachesStore = true);
      }
      default -> {
        old.count("old sites that lose power");
        stop(old);
        old.wanted().forEach(pod -> old.time.after(random.nextLong(returnNanos + 1), pod::start));
      }
    }
    long returnedNanos = old.time.now() + returnNanos;
    old.runFor(random.nextLong(3 * SECOND));
    PodWorld site = restoreElsewhere(true, "take-overs");
    List<PodWorld> replaced = random.nextInt(5) == 0 ? List.of(old, site) : List.of(old);
    if (replaced.size() > 1) {
      old.runFor(random.nextLong(10 * SECOND));
      site = restoreElsewhere(true, "second take-overs");
    }
    if (random.nextBoolean()) {
      disturb(random.nextBoolean() ? old : site, 6);
    }
    // From here on, nothing keeps a member from reading the record.
    long provenNanos = Math.max(old.time.now(), old.reachesStore ? 0 : returnedNanos);
    replaced.forEach(one -> one.provenSinceNanos = provenNanos);
    old.await("a replaced member keeps running", () -> isOut(old.wanted()));
    // A member that has joined the restored one may not have a claim yet.
    old.await(
        "a restored member keeps running",
        () -> isOut(List.of(replaced.getLast().pods.getFirst())));
    restartWithoutProof(old.wanted());
    PodWorld current = site;
    if (replaced.size() == 1 && random.nextInt(4) == 0) {
      stop(current);
      lift();
    } else {
      stop(old);
      old.await("the cluster that has taken over is not backed up", () -> isBackedUp(current));
    }
  }

  private void followAdvice() {
    if (random.nextInt(4) == 0) {
      stop(old);
      restoreHostByHost();
      return;
    }
    if (random.nextBoolean()) {
      stop(old);
    }
    new AdviceScenario(old, restoreElsewhere(true, "take-overs")).run();
  }

  private void restoreHostByHost() {
    // A slow upload that ends between two restores could damage the state of the first.
    old.runFor(8 * SECOND);
    PodWorld site = old.newSite();
    site.settings = old.settings.withListed(3);
    site.hasAutoJoin = old.hasAutoJoin;
    site.size = 3;
    site.page.restoreHostByHost(random.nextBoolean() ? old.page.lastRange(share).end() : null);
    old.await("the members that were restored one by one are not one cluster", site::isSettled);
  }

  /// The first member continues alone, and the others return as a majority of the old cluster.
  private void recoverOneMember() {
    Pod survivor = old.pods.getFirst();
    List<Pod> others = old.wanted().subList(1, old.size);
    old.happened("old majorities", others);
    old.checks.dataReturns();
    old.checks.hasTwoClusters = true;
    stop(old);
    others.forEach(pod -> old.time.after(random.nextLong(4 * SECOND), pod::start));
    old.runFor(random.nextLong(2 * SECOND));
    QuorumRecovery.request(survivor.volume.files, Volume.DIR, 0);
    survivor.start();
    old.await("a removed member keeps running", () -> isOut(others));
    old.await("the recovered member does not serve", survivor::serves);
    survivor.delete();
    restartWithoutProof(others);
  }

  private void restartWithoutProof(List<Pod> pods) {
    old.count("restarts without the proof");
    old.reachesStore = false;
    old.provenSinceNanos = Long.MAX_VALUE;
    pods.forEach(pod -> pod.create(old.settings));
    // Long enough for a member that has forgotten its mark to get a write.
    old.runFor(5 * SECOND);
    old.reachesStore = true;
  }

  /// The take-over was a mistake. The record is still in the backup, and must not fence again.
  private void lift() {
    old.count("fences lifted");
    old.wanted().forEach(old.operator::unfence);
    old.fences.revoked(old.pods.getFirst().data().clusterId);
    old.await("the cluster does not serve after `unfence`", old::isSettled);
    if (old.hasAutoJoin && old.size > 1) {
      // The new member has no mark to lift.
      old.runFor(SECOND);
      old.wanted().getLast().replaceVolume(new Volume());
      old.runFor(6 * SECOND);
    }
  }

  private PodWorld restoreElsewhere(boolean takesOver, String kind) {
    PodWorld site = old.newSite();
    site.settings = old.settings.withListed(random.nextInt(4) == 0 ? 2 : 1);
    site.grow(site.settings.listed());
    var _ = site.page.restore(site.pods.getFirst(), share, 0, 0, takesOver, kind);
    return site;
  }

  /// Lets up to `seconds` pass, in which the site has a crash or cannot reach the store.
  private void disturb(PodWorld site, int seconds) {
    long nanos = random.nextLong(seconds * SECOND);
    site.time.after(random.nextLong(nanos + 1), site.anyPod()::crash);
    boolean isCutOff = site.reachesStore && random.nextBoolean();
    site.reachesStore &= !isCutOff;
    site.runFor(nanos);
    site.reachesStore |= isCutOff;
  }

  private static void stop(PodWorld site) {
    site.wanted().forEach(Pod::delete);
  }

  private boolean isOut(List<Pod> pods) {
    return pods.stream().allMatch(pod -> old.fences.isMarked(pod.data()));
  }

  private static boolean isBackedUp(PodWorld site) {
    Pod first = site.pods.getFirst();
    return first.serves()
        && first.process.backup.uploader.status().state() == BackupHealth.State.HEALTHY;
  }
}

package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import java.util.SplittableRandom;

/// What follows a take-over if the operator of the old site does what its logs say: on some members
/// or on all, in any order, and more than once. Meanwhile some members are down, cannot read the
/// record or lose their volumes. One cluster must serve in the end.
final class AdviceScenario {
  private static final long CONFUSION_NANOS = 20 * SECOND;

  private final PodWorld old;
  private final PodWorld restored;
  private final SplittableRandom random;

  /// @param restored has just taken over from `old`
  AdviceScenario(PodWorld old, PodWorld restored) {
    this.old = old;
    this.restored = restored;
    this.random = old.random;
  }

  void run() {
    old.count("old sites whose logs are followed");
    old.fences.watch(old);
    old.checks.dataReturns();
    old.operator.isWatching = true;
    confuse();
    if (old.hasAutoJoin && random.nextInt(4) == 0) {
      revokeTakeOver();
      return;
    }
    old.await(
        "the logs do not lead every replaced member to set its data aside",
        () -> old.wanted().stream().allMatch(pod -> pod.data() == null));
    // Long enough for empty members to form a cluster, and to get a write.
    old.runFor(6 * SECOND);
    old.await("the cluster that has taken over does not serve", restored::isSettled);
    if (random.nextInt(3) == 0) {
      returnToOldSite();
    }
  }

  private void confuse() {
    for (Pod pod : old.wanted()) {
      pod.reachesStore = random.nextInt(3) != 0;
      if (random.nextInt(4) == 0) {
        old.operator.unread.add(pod);
      }
      old.time.after(random.nextLong(random.nextBoolean() ? SECOND : CONFUSION_NANOS), pod::start);
    }
    for (int left = random.nextInt(6); left > 0; left--) {
      old.time.after(random.nextLong(CONFUSION_NANOS), this::slip);
    }
    old.runFor(CONFUSION_NANOS);
    old.operator.unread.clear();
    old.wanted().forEach(pod -> pod.reachesStore = true);
  }

  private void slip() {
    Pod pod = old.anyPod();
    int kind = random.nextInt(4);
    if (kind == 0 || old.fences.withProof.isEmpty()) {
      pod.crash();
    } else if (kind == 1) {
      old.operator.stopAndSetAside(pod, "operator follows another member's log");
    } else if (kind == 2) {
      old.wanted()
          .forEach(one -> old.operator.stopAndSetAside(one, "operator sets a whole site aside"));
    } else if (old.hasAutoJoin && !old.fences.withProof.contains(pod)) {
      old.happened("lost volumes at a replaced site", pod);
      pod.replaceVolume(new Volume());
    }
  }

  /// The take-over was a mistake, and some members are empty already.
  private void revokeTakeOver() {
    restored.wanted().forEach(Pod::delete);
    old.count("take-overs revoked halfway");
    old.fences.watch(null);
    old.operator.forgetLogs();
    old.operator.isWatching = true;
    old.operator.regretsTakeOver = true;
    old.wanted().forEach(old.operator::unfence);
    old.await("the old site does not serve after `unfence`", old::isSettled);
  }

  /// The other site is lost too, and the operator restores its backup here.
  private void returnToOldSite() {
    restored.wanted().forEach(Pod::delete);
    old.count("returns to a replaced site");
    old.fences.watch(null);
    var _ = old.page.restoreTheCluster(0, 0, false);
    old.await("the old site does not serve after a restore", old::isSettled);
  }
}

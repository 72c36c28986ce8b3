package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MAX_SIZE;
import static dev.etcdj.simulation.disaster.PodWorld.MILLI;
import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.autojoin.Advice;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import dev.etcdj.simulation.disaster.Share.Fault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/// A cluster with a backup meets one to three disasters, each amid smaller faults. The next may
/// come as soon as the cluster serves again, before its backup has recovered. In the end the
/// operator has only the logs and the manual to bring back the cluster and a backup that can be
/// restored. A fifth of the clusters run without auto-join. Half of the runs end with a
/// [SitesScenario].
final class DisasterScenario {
  private static final long EXIT_NANOS = 240 * SECOND;
  private static final long[] CLOCK_ERRORS_SECONDS = {0, 20, -20, 3_600, -3_600, 900_000, -900_000};

  private final PodWorld world;
  private final SplittableRandom random;

  /// Half of the seeds have right clocks, so that their times are checked strictly.
  private final boolean hitsClocks;

  DisasterScenario(PodWorld world) {
    this.world = world;
    this.random = world.random;
    this.hitsClocks = random.nextBoolean();
  }

  void run() {
    world.settings = world.settings.withShare(new Share(world, "store"));
    int size = new int[] {1, 3, 3, 3, 3, 5}[random.nextInt(6)];
    world.settings = world.settings.withListed(size);
    world.hasAutoJoin = random.nextInt(5) > 0;
    if (!world.hasAutoJoin) {
      bootstrap(size);
    } else if (size > 1 && random.nextInt(4) == 0) {
      world.grow(1);
      recover(true);
      copyVolume(world.pods.getFirst());
    }
    world.grow(size);
    recover(random.nextInt(8) > 0);
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      long beganNanos = world.time.now();
      disaster();
      recover(left == 1 || random.nextInt(3) == 0);
      for (int command = 0; command < 3; command++) {
        world.backupChecks.tryCommand(share(), beganNanos);
      }
    }
    // One member is the cheapest to run for that long.
    if (size == 1 && world.retentionNanos < EXIT_NANOS) {
      outlastRetention();
    }
    if (random.nextBoolean()) {
      new SitesScenario(world).run();
    }
  }

  private void outlastRetention() {
    for (int third = 0; third < 3; third++) {
      setClocks(world.pods);
      world.runFor(world.retentionNanos / 2);
    }
    recover(true);
  }

  private Share share() {
    return world.settings.share();
  }

  private void disaster() {
    world.backupChecks.calmSinceNanos = Long.MAX_VALUE;
    world.operator.isWatching = random.nextBoolean();
    if (random.nextInt(6) == 0) {
      makeMistake();
    } else if (world.hasAutoJoin) {
      disasterWithAutoJoin();
    } else {
      disasterWithoutAutoJoin();
    }
    world.operator.isWatching = true;
  }

  private void disasterWithAutoJoin() {
    switch (random.nextInt(world.size == 1 ? 6 : 10)) {
      case 0, 1 -> troubleWithStore();
      case 2, 3 -> loseAllVolumes();
      case 4 -> mistypeUrl();
      case 5 -> mountLate();
      case 6, 7 -> loseQuorum();
      case 8 -> bringOldVolume();
      default -> mistypeSettings();
    }
  }

  private void disasterWithoutAutoJoin() {
    switch (random.nextInt(world.size == 1 ? 3 : 5)) {
      case 0 -> troubleWithStore();
      case 1 -> mistypeUrl();
      case 2 -> {
        recover(true);
        world.happened("losses of all volumes", world.size);
        world.wanted().forEach(DisasterScenario::loseMachine);
        if (world.page.lastRange(share()).end().revision() > 1 && random.nextBoolean()) {
          world.count("empty members beside a backup");
          world.grow(world.size);
          world.await(
              "empty members keep running", () -> world.wanted().stream().noneMatch(p -> p.exists));
        }
        var _ = world.page.restoreTheCluster(0, 0, false);
      }
      default -> {
        runFaults(8);
        shuffled().subList(0, world.size / 2 + 1).forEach(DisasterScenario::loseMachine);
        runFaults(4);
        world.page.recoverTheQuorum();
      }
    }
  }

  private static void loseMachine(Pod pod) {
    pod.delete();
    pod.replaceVolume(new Volume());
  }

  private void bootstrap(int size) {
    world.checks.dataReturns();
    world.checks.isBootstrapping = true;
    world.grow(size);
    await(world::isSettled, false);
    world.checks.isBootstrapping = false;
  }

  /// The operator takes the whole cluster back to an earlier state, and may regret that.
  private void makeMistake() {
    world.operator.isWatching = true;
    recover(true);
    world.backupChecks.calmSinceNanos = Long.MAX_VALUE;
    Backup.Range range = world.page.lastRange(share());
    long revision =
        random.nextLong(range.snapshot().point().revision(), range.end().revision() + 1);
    setClocks(world.pods);
    boolean forgetsOthers = world.hasAutoJoin && random.nextInt(4) == 0;
    var _ = world.page.restoreTheCluster(revision, range.end().timeline(), forgetsOthers);
    if (random.nextInt(3) == 0) {
      calm();
      runFaults(4);
      world.page.returnToOldData();
    }
  }

  /// The manual's step if a survivor logs that the backup has more, and `backup verify` agrees.
  private void restoreIfBackupHasMore() {
    world.operator.forgetLogs();
    world.network.partition = 0;
    world.runFor(12 * SECOND);
    Advice advice = world.operator.quorumAdvice;
    if (advice == null || !advice.reason().contains("the backup has more")) {
      return;
    }
    Volume.Data survivor = world.pod(advice.members().getFirst()).data();
    Backup.Range range = world.page.lastRange(share());
    if (survivor != null
        && range != null
        && range.end().revision() > survivor.state.revision
        && world.wanted().stream().noneMatch(DisasterScenario::hasLeader)) {
      world.count("backups that have more than the survivor");
      Write restored =
          world.page.restoreTheCluster(range.end().revision(), range.end().timeline(), false);
      world.require(
          restored.includes(survivor.state),
          Rule.ADVICE,
          () -> "the backup has %s, which lacks %s".formatted(restored, survivor.state));
    }
  }

  private void troubleWithStore() {
    breakStore();
    if (share().fault() == Fault.SLOW) {
      // Members that take over from a slow one write the same objects.
      runFaults(10);
    }
    runFaults(12);
    if (random.nextBoolean()) {
      // What the store has missed is in the WALs alone.
      world.happened("restarts", world.wanted());
      world.wanted().forEach(Pod::terminate);
    }
  }

  private void breakStore() {
    switch (random.nextInt(7)) {
      case 0 -> setFault(Fault.DOWN, "outages of the store");
      case 1 -> setFault(Fault.READ_ONLY, "stores that refuse writes");
      // No log names a store that is slow now and then, or tells an empty mount point from a new
      // backup. So these end by themselves.
      case 2, 3 -> setFaultFor(25, Fault.SLOW, "slow stores");
      case 4 -> setFaultFor(10, Fault.VANISHED, "vanished stores");
      default ->
          share().loseObject(List.of("log", "log", "parts", "snapshots").get(random.nextInt(4)));
    }
  }

  private void setFaultFor(int seconds, Fault fault, String kind) {
    Share share = share();
    setFault(fault, kind);
    world.time.after(random.nextLong(seconds * SECOND), () -> share.end(fault));
  }

  private void setFault(Fault fault, String kind) {
    world.count(kind);
    share().set(fault);
  }

  private void loseAllVolumes() {
    runFaults(6);
    world.happened("losses of all volumes", world.size);
    world.wanted().forEach(pod -> pod.replaceVolume(new Volume()));
    if (random.nextInt(4) == 0) {
      share().cutOffLastObject();
    }
    runFaults(6);
  }

  private void loseQuorum() {
    List<Pod> pods = shuffled();
    if (random.nextBoolean()) {
      // The last survivor is behind.
      world.network.partition = 1 << pods.getLast().index;
      world.happened("partitions", world.network.partition);
    }
    runFaults(5);
    int lost = world.size / 2 + 1 + (random.nextInt(4) == 0 ? world.size / 5 : 0);
    world.happened("lost quorums", pods.subList(0, lost));
    pods.subList(0, lost).forEach(pod -> pod.replaceVolume(new Volume()));
    if (random.nextInt(4) == 0) {
      world.happened("stopped members", pods.getLast());
      pods.getLast().delete();
    }
    if (random.nextInt(3) == 0) {
      restoreIfBackupHasMore();
    } else {
      runFaults(14);
    }
  }

  private List<Pod> shuffled() {
    List<Pod> pods = new ArrayList<>(world.wanted());
    Collections.shuffle(pods, random);
    return pods;
  }

  /// Some or all pods get a URL that does not exist or is empty, and then the old one again.
  private void mistypeUrl() {
    Share typo = new Share(world, "typo");
    typo.set(random.nextInt(3) == 0 ? Fault.DOWN : Fault.NONE);
    world.backupChecks.hasUsedOtherUrl = true;
    int count = random.nextBoolean() ? world.size : 1 + random.nextInt(world.size);
    world.happened("mistyped backup URLs", count);
    for (Pod pod : shuffled().subList(0, count)) {
      pod.create(world.settings.withShare(typo));
      world.runFor(random.nextLong(2 * SECOND));
    }
    runFaults(20);
    if (random.nextBoolean()) {
      world.operator.readBackupStatus();
    }
    world.operator.rollOut("rollbacks");
  }

  private void mistypeSettings() {
    Pod pod = world.anyPod();
    if (random.nextBoolean()) {
      world.happened("mistyped tokens", pod);
      pod.create(world.settings.withToken("ectd"));
    } else {
      world.happened("mistyped sizes", 0);
      world.isSizeMistyped = true;
    }
    for (Pod lost : random.nextBoolean() ? List.of(pod) : world.wanted()) {
      world.happened("lost volumes", lost);
      lost.replaceVolume(new Volume());
    }
    runFaults(4);
  }

  /// Members start before their volumes are mounted. Only members that reach each other can notice
  /// that, so machines and network work.
  private void mountLate() {
    calm();
    List<Pod> late = shuffled().subList(0, 1 + random.nextInt(world.size));
    world.happened("late volumes", late);
    if (late.size() == world.size) {
      // With a backup at hand, this could not be told from the loss of all volumes.
      setFault(Fault.DOWN, "outages of the store");
    }
    // Who recovers a quorum gives up the volumes that are missing.
    world.operator.isWatching = false;
    late.forEach(Pod::unmount);
    world.checks.dataReturns();
    for (Pod pod : late) {
      world.runFor(random.nextLong(6 * SECOND));
      boolean hasJoined = pod.core() != null;
      world.happened(hasJoined ? "mounts over a new member" : "mounts under a waiting member", pod);
      pod.mount();
      if (hasJoined) {
        world.operator.isWatching = true;
        awaitExit(false);
        world.operator.isWatching = false;
      }
    }
  }

  /// One member of a working cluster starts on a snapshot of its volume.
  private void bringOldVolume() {
    calm();
    Pod pod = world.pods.getFirst().oldCopy != null ? world.pods.getFirst() : world.anyPod();
    if (pod.oldCopy == null) {
      copyVolume(pod);
      recover(false);
      runFaults(8);
      calm();
    }
    world.happened("old volumes", pod + ", " + pod.oldCopy.data().state);
    world.checks.dataReturns();
    pod.replaceVolume(pod.oldCopy);
    pod.oldCopy = null;
    world.runFor(2 * SECOND);
  }

  private void copyVolume(Pod pod) {
    world.note("the volume of " + pod + " is copied");
    pod.crash();
    pod.oldCopy = pod.volume.copy();
  }

  /// Waits until the cluster is whole, and lets it work for a moment.
  private void calm() {
    world.operator.isWatching = true;
    recover(false);
    world.runFor(SECOND);
    world.backupChecks.calmSinceNanos = Long.MAX_VALUE;
  }

  /// Lets up to `seconds` pass. The faults are events, so that they also hit a blocked call.
  private void runFaults(int seconds) {
    long nanos = random.nextLong(seconds * SECOND);
    world.faulty = true;
    for (long at = random.nextLong(6 * SECOND); at < nanos; at += random.nextLong(6 * SECOND)) {
      world.time.after(at, this::smallFault);
    }
    world.runFor(nanos);
    world.faulty = false;
    var _ = world.backupChecks.checkHealth(world.anyPod());
  }

  private void smallFault() {
    Pod pod = world.anyPod();
    switch (random.nextInt(10)) {
      case 0 -> {
        world.happened("crashes", pod);
        pod.crash();
      }
      case 1 -> {
        world.happened("restarts", pod);
        pod.terminate();
      }
      case 2 -> {
        world.network.partition =
            random.nextBoolean() ? 1 << pod.index : random.nextInt(1 << MAX_SIZE);
        world.happened("partitions", world.network.partition);
      }
      case 3 -> {
        world.note("the network and the store work");
        world.network.partition = 0;
        share().set(Fault.NONE);
      }
      case 4 -> breakStore();
      case 5, 6 -> setClocks(random.nextBoolean() ? List.of(pod) : world.pods);
      case 7 -> {
        OperatorRequest request = OperatorRequest.values()[random.nextInt(2)];
        shuffled().forEach(one -> world.operator.ask(one, request, "commands that no log advised"));
      }
      default -> world.backupChecks.tryCommand(share(), 0);
    }
  }

  private void setClocks(List<Pod> pods) {
    if (hitsClocks) {
      long errorMillis = 1_000 * CLOCK_ERRORS_SECONDS[random.nextInt(CLOCK_ERRORS_SECONDS.length)];
      boolean isBack = errorMillis < pods.getFirst().clock.errorMillis;
      world.happened(isBack ? "clocks set back" : "clocks set ahead", pods + " " + errorMillis);
      world.backupChecks.clockJumped(errorMillis);
      pods.forEach(pod -> pod.clock.errorMillis = errorMillis);
    }
  }

  /// Leaves the cluster to the operator until no member waits, and then ends the faults that no
  /// member had a reason to name.
  private void recover(boolean withBackup) {
    awaitExit(withBackup);
    world.network.partition = 0;
    world.isSizeMistyped = false;
    world.grow(world.size);
    world.operator.rollOut("rollbacks");
    await(world::isSettled, false);
    world.checks.settled();
    if (withBackup) {
      share().end(Fault.VANISHED);
      share().end(Fault.SLOW);
      world.backupChecks.calmSinceNanos = world.time.now();
      await(this::isBackedUp, true);
      world.note("the cluster and its backup work");
    }
  }

  private void awaitExit(boolean withBackup) {
    if (!world.hasAutoJoin) {
      // The manual's step for a member without a leader.
      world.network.partition = 0;
    }
    await(
        () ->
            world.wanted().stream().anyMatch(pod -> pod.exists)
                && world.wanted().stream().allMatch(pod -> !pod.exists || hasLeader(pod)),
        withBackup);
  }

  private static boolean hasLeader(Pod pod) {
    return pod.serves() && pod.core().raft().view().hasLeader();
  }

  private boolean isBackedUp() {
    for (Pod pod : world.wanted()) {
      if (!pod.serves()
          || pod.process.backup.uploader.status().state() != BackupHealth.State.HEALTHY) {
        return false;
      }
    }
    if (world.backupChecks.checkHealth(world.anyPod())) {
      return true;
    }
    world.runFor(5 * SECOND);
    return false;
  }

  private void await(BooleanSupplier done, boolean readsBackupStatus) {
    long end = world.time.now() + EXIT_NANOS;
    for (int polls = 1; !done.getAsBoolean(); polls++) {
      world.require(world.time.now() < end, Rule.EXITS, world::toString);
      world.runFor(250 * MILLI);
      if (readsBackupStatus && polls % 12 == 0) {
        world.operator.readBackupStatus();
      }
    }
  }
}

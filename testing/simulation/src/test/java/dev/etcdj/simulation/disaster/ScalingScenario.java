package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MAX_SIZE;
import static dev.etcdj.simulation.disaster.PodWorld.MILLI;
import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import java.util.List;
import java.util.SplittableRandom;

/// A cluster without a backup forms and grows while disks are lost, then shrinks while members
/// restart, and then grows again with the old volumes. After each of these the faults end, and the
/// wanted members must all vote and serve.
///
/// Half of the seeds have a size URL. In the others the list of members grows, each pod keeps its
/// list until it is replaced, and the cluster does not shrink.
final class ScalingScenario {
  private final PodWorld world;
  private final SplittableRandom random;
  private boolean losesDisks;

  ScalingScenario(PodWorld world) {
    this.world = world;
    this.random = world.random;
  }

  void run() {
    world.hasSizeUrl = random.nextBoolean();
    world.onDecision = this::decided;
    losesDisks = true;
    grow(random.nextBoolean() ? 1 : 3);
    runFaults(6 + random.nextInt(10));
    settle();
    losesDisks = false;
    if (world.hasSizeUrl && world.size > 1) {
      int before = world.size;
      shrink(before == 5 && random.nextBoolean() ? 3 : 1);
      grow(before);
      runFaults(2);
      settle();
    }
  }

  private void grow(int to) {
    world.settings = world.settings.withListed(world.hasSizeUrl ? MAX_SIZE : to);
    world.pods.subList(0, to).stream()
        .filter(pod -> !pod.exists && pod.data() != null)
        .forEach(pod -> world.happened("old volumes", pod));
    world.note("the size is " + to);
    world.grow(to);
  }

  private void shrink(int to) {
    world.happened("shrinks to " + to, world.size);
    List<Pod> leaving = world.pods.subList(to, world.size);
    world.size = to;
    leaving.forEach(Pod::terminate);
    runFaults(random.nextInt(4));
    // The removed members may not have heard of it yet, and then keep their volumes.
    awaitSettled("the cluster shrinks");
    for (Pod pod : leaving) {
      pod.delete();
      if (pod.data() != null) {
        pod.data().removed = true;
      }
    }
  }

  private void runFaults(int seconds) {
    world.faulty = true;
    world.operator.isWatching = false;
    for (long end = world.time.now() + seconds * SECOND; world.time.now() < end; ) {
      world.runFor(random.nextLong(2 * SECOND));
      fault(random.nextInt(3) == 0 ? world.pods.getFirst() : world.anyPod());
    }
    world.faulty = false;
    world.operator.isWatching = true;
    world.network.partition = 0;
  }

  private void fault(Pod pod) {
    switch (random.nextInt(losesDisks ? 10 : 5)) {
      case 0 -> {
        world.happened("crashes", pod);
        pod.crash();
      }
      case 1 -> pod.terminate();
      case 2 -> {
        world.network.partition =
            random.nextBoolean() ? 1 << pod.index : random.nextInt(1 << MAX_SIZE);
        world.happened("partitions", world.network.partition);
      }
      case 3, 4 -> world.network.partition = 0;
      case 5, 6 -> {
        world.happened("lost volumes", pod);
        pod.replaceVolume(new Volume());
      }
      case 7 -> pod.create(world.settings);
      default -> grow(Math.min(MAX_SIZE, world.size + 2));
    }
  }

  /// Aims a fault at the steps that follow a decision to join or to form.
  private void decided(Pod pod) {
    if (random.nextInt(4) == 0) {
      world.time.after(
          random.nextLong(SECOND),
          () -> {
            if (world.faulty && pod.index < world.size) {
              world.count("faults while joining");
              fault(random.nextBoolean() ? pod : world.pods.getFirst());
            }
          });
    }
  }

  private void settle() {
    world.operator.rollOut("longer lists");
    awaitSettled("the cluster heals");
    world.checks.settled();
  }

  private void awaitSettled(String check) {
    long end = world.time.now() + 90 * SECOND;
    while (!world.isSettled()) {
      world.require(world.time.now() < end, check, world::toString);
      world.runFor(100 * MILLI);
    }
  }
}

package dev.etcdj.simulation.autojoin;

import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.member.replica.Limits;
import dev.etcdj.server.membership.Member;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.world.Scenario;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/// One run, drawn from one seed. The cluster forms and grows while disks are lost, then shrinks
/// while members restart, and then grows again with the old volumes. After each of these the faults
/// end, and the wanted members must all vote and serve.
///
/// Half of the seeds have a size URL. In the others the list of members grows, each pod keeps its
/// list until it is replaced, and the cluster does not shrink.
final class JoinWorld {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final int MAX_SIZE = 5;

  final Timeline time = new Timeline();
  final List<Pod> pods = new ArrayList<>();
  final JoinChecks checks = new JoinChecks(this);
  final PodNetwork network;
  final Limits limits;
  final boolean hasSizeUrl;
  final int maxLearners;
  int size;
  boolean faulty;

  private final SplittableRandom random;
  private final Map<String, Long> counts;
  private boolean losesDisks;

  /// @param counts receives how often each kind of event happened
  JoinWorld(long seed, Map<String, Long> counts) {
    this.random = new SplittableRandom(seed * 0x9e3779b97f4a7c15L + 1);
    this.counts = counts;
    this.network = new PodNetwork(this, random.split());
    this.limits = Scenario.limits(random.split(), true);
    this.hasSizeUrl = random.nextBoolean();
    this.maxLearners = 1 + random.nextInt(2);
    for (int index = 0; index < MAX_SIZE; index++) {
      pods.add(new Pod(this, index, random.split()));
    }
  }

  /// @throws Broken when a check fails
  void run() {
    tick();
    losesDisks = true;
    grow(random.nextBoolean() ? 1 : 3);
    runFaults(6 + random.nextInt(10));
    settle();
    losesDisks = false;
    if (hasSizeUrl && size > 1) {
      int before = size;
      shrink(size == 5 && random.nextBoolean() ? 3 : 1);
      grow(before);
      runFaults(2);
      settle();
    }
  }

  void count(String event) {
    counts.merge(event, 1L, Long::sum);
  }

  int readSize() {
    return faulty && random.nextInt(10) == 0 ? WantedSize.UNKNOWN : size;
  }

  private List<Pod> wanted() {
    return pods.subList(0, size);
  }

  private int listed() {
    return hasSizeUrl ? MAX_SIZE : size;
  }

  private void grow(int to) {
    size = to;
    for (Pod pod : wanted()) {
      if (!pod.exists) {
        if (pod.volume != null) {
          count("old volumes");
        }
        pod.create(listed());
      }
    }
  }

  private void shrink(int to) {
    count("shrinks to " + to);
    List<Pod> leaving = pods.subList(to, size);
    size = to;
    leaving.forEach(Pod::terminate);
    runFaults(random.nextInt(4));
    // The removed members may not have heard of it yet, and then keep their volumes.
    runUntil(this::isSettled, "the cluster shrinks");
    for (Pod pod : leaving) {
      pod.delete();
      if (pod.volume != null) {
        pod.volume.removed = true;
      }
    }
  }

  private void tick() {
    for (Pod pod : pods) {
      if (pod.replica != null) {
        network.dialStreams(pod);
      }
    }
    Pod pod = pods.get(random.nextInt(Math.max(1, size)));
    if (pod.serves() && !pod.volume.removed) {
      checks.write(pod);
    }
    time.after(200 * MILLI, this::tick);
  }

  private void runFaults(int seconds) {
    faulty = true;
    long end = time.now() + seconds * SECOND;
    while (time.now() < end) {
      runFor(random.nextLong(2 * SECOND));
      fault(wanted().get(random.nextInt(3) == 0 ? 0 : random.nextInt(size)));
    }
    faulty = false;
    network.partition = 0;
  }

  private void fault(Pod pod) {
    switch (random.nextInt(losesDisks ? 10 : 5)) {
      case 0 -> pod.crash();
      case 1 -> pod.terminate();
      case 2 -> {
        network.partition = random.nextBoolean() ? 1 << pod.index : random.nextInt(1 << MAX_SIZE);
        count("partitions");
      }
      case 3, 4 -> network.partition = 0;
      case 5, 6 -> loseVolume(pod);
      case 7 -> pod.create(listed());
      default -> grow(Math.min(MAX_SIZE, size + 2));
    }
  }

  private void loseVolume(Pod pod) {
    count("lost volumes");
    pod.loseVolume();
  }

  /// Aims a fault at the steps that follow a decision to join or to form.
  void decided(Pod pod) {
    if (random.nextInt(4) == 0) {
      time.after(
          random.nextLong(SECOND),
          () -> {
            if (faulty && pod.index < size) {
              count("faults while joining");
              fault(random.nextBoolean() ? pod : pods.getFirst());
            }
          });
    }
  }

  private void settle() {
    for (Pod pod : wanted()) {
      if (pod.listed() != listed()) {
        pod.create(listed());
      }
    }
    runUntil(() -> isSettled() || hasLostQuorum(), "the cluster heals");
    if (!isSettled()) {
      runFor(8 * SECOND);
      if (hasLostQuorum()) {
        count("lost quorums");
        checks.beginRecovery();
        bestSurvivor().requestRecovery();
      }
      runUntil(this::isSettled, "the cluster heals after the operator's command");
      checks.recovering = false;
    }
  }

  private Pod bestSurvivor() {
    return wanted().stream()
        .filter(pod -> pod.replica != null && pod.volume.hasEntries && !pod.volume.removed)
        .max(Comparator.comparing(pod -> pod.replica.raft().view().committed()))
        .orElse(null);
  }

  /// Whether half of the voters that the most advanced survivor knows are gone with their volumes.
  private boolean hasLostQuorum() {
    Pod best = bestSurvivor();
    if (best == null || wanted().stream().anyMatch(p -> p.volume != null && p.replica == null)) {
      return false;
    }
    List<Member> voters = best.membership().members().stream().filter(m -> !m.learner()).toList();
    long alive =
        voters.stream()
            .filter(m -> pods.stream().anyMatch(p -> p.runsAs(best.volume.clusterId, m.id())))
            .count();
    return alive <= voters.size() / 2;
  }

  private boolean isSettled() {
    if (!wanted().stream().allMatch(Pod::serves)) {
      return false;
    }
    List<Long> ids = wanted().stream().map(pod -> pod.volume.memberId).sorted().toList();
    for (Pod pod : wanted()) {
      List<Member> members = pod.membership().members();
      if (members.stream().anyMatch(Member::learner)
          || !members.stream().map(Member::id).sorted().toList().equals(ids)) {
        return false;
      }
    }
    return wanted().stream().anyMatch(pod -> pod.replica.raft().view().isLeader());
  }

  private void runFor(long nanos) {
    long end = time.now() + nanos;
    while (time.now() < end && time.step()) {
      // Each step checks for itself.
    }
  }

  private void runUntil(BooleanSupplier done, String check) {
    long end = time.now() + 60 * SECOND;
    while (!done.getAsBoolean()) {
      Broken.unless(time.now() < end, check, this::toString);
      runFor(100 * MILLI);
    }
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("size " + size + " at " + time.now() / MILLI + " ms");
    for (Pod pod : pods) {
      text.append("\nm").append(pod.index).append(pod.volume == null ? " empty" : " with data");
      if (pod.replica != null) {
        text.append(' ').append(pod.replica.raft().view()).append(pod.membership().members());
      }
    }
    return text.toString();
  }
}

package dev.etcdj.simulation.disaster;

import dev.etcdj.core.membership.Member;
import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.member.assembly.Limits;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.world.Scenario;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The StatefulSet of one run, with its network, its object stores, a client and the checks.
/// A run may add [other sites][#newSite].
final class PodWorld {
  static final long MILLI = 1_000_000L;
  static final long SECOND = 1_000 * MILLI;
  static final int MAX_SIZE = 5;

  private static final boolean PRINTS = Boolean.getBoolean("printEvents");

  final Timeline time;
  final SplittableRandom random;
  final List<Pod> pods = new ArrayList<>();
  final WriteTree writes;
  final FenceChecks fences;
  final ClusterChecks checks = new ClusterChecks(this);
  final BackupChecks backupChecks = new BackupChecks(this);
  final Operator operator = new Operator(this);
  final Procedures page = new Procedures(this);
  final PodNetwork network;

  /// Whether members keep few entries, so that they need snapshots from each other.
  final boolean cutsLogOften;

  final Limits limits;
  final int maxLearners;
  final long retentionNanos;

  /// What a new pod gets.
  Pod.Settings settings = new Pod.Settings(MAX_SIZE, "etcd", null);

  /// Without a size URL, each pod wants the members of its list.
  boolean hasSizeUrl = true;

  boolean hasAutoJoin = true;
  int size;

  /// The size URL gives 0.
  boolean isSizeMistyped;

  /// Calls between members may be slow, and the size URL may fail.
  boolean faulty;

  /// While false, all requests of this site to an object store fail.
  boolean reachesStore = true;

  /// The backup of which this site is a copy, or null.
  Share copyOf;

  /// Since when the members can read in the backup that they were replaced.
  long provenSinceNanos = Long.MAX_VALUE;

  /// Is told when an empty member has decided to join or to form a cluster.
  Consumer<Pod> onDecision = _ -> {};

  private final Map<String, Long> counts;
  private final List<String> events;

  /// The site that has begun the run, and keeps its failure.
  private final PodWorld first;

  /// Stands before the names of the pods in events; empty for the first site.
  final String prefix;

  private int sites = 1;

  /// The first failure. The product catches what is thrown through it, so each step throws again.
  private Broken failure;

  /// @param counts receives how often each kind of event happened
  PodWorld(long seed, Map<String, Long> counts) {
    this(new SplittableRandom(seed * 0x9e3779b97f4a7c15L + 1), counts, null);
  }

  private PodWorld(SplittableRandom random, Map<String, Long> counts, PodWorld other) {
    this.random = random;
    this.counts = counts;
    this.first = other == null ? this : other;
    this.prefix = other == null ? "" : "site" + ++other.sites + "/";
    this.time = other == null ? new Timeline() : other.time;
    this.writes = other == null ? new WriteTree() : other.writes;
    this.fences = other == null ? new FenceChecks() : other.fences;
    this.events = other == null ? new ArrayList<>() : other.events;
    this.network = new PodNetwork(this, random.split());
    this.cutsLogOften = random.nextBoolean();
    this.limits = Scenario.limits(random.split(), cutsLogOften);
    this.maxLearners = 1 + random.nextInt(2);
    this.retentionNanos =
        other != null ? other.retentionNanos : (random.nextInt(3) == 0 ? 60 : 86_400) * SECOND;
    for (int index = 0; index < MAX_SIZE; index++) {
      pods.add(new Pod(this, index, random.split()));
    }
    time.after(0, this::tick);
  }

  /// Returns another StatefulSet, without pods yet and without an operator who reads its logs. Its
  /// members do not reach those of this site.
  PodWorld newSite() {
    PodWorld site = new PodWorld(random.split(), counts, first);
    site.operator.isWatching = false;
    return site;
  }

  private void tick() {
    for (Pod pod : pods) {
      if (pod.runs()) {
        network.dialStreams(pod);
      }
    }
    checks.write(anyPod());
    time.after(random.nextLong(SECOND), this::tick);
  }

  void count(String kind) {
    counts.merge(kind, 1L, Long::sum);
  }

  /// Counts an event, and records it for the report of a failure.
  void happened(String kind, Object detail) {
    count(kind);
    note(kind + ": " + detail);
  }

  void note(String event) {
    events.add(time.now() / MILLI + " ms " + event);
    if (PRINTS) {
      System.out.println(events.getLast());
    }
  }

  List<String> events() {
    return events;
  }

  void require(boolean holds, String check, Supplier<String> how) {
    if (!holds) {
      throw fail(new Broken(check, how.get()));
    }
  }

  /// Returns the first failure of the run.
  Broken fail(Throwable cause) {
    if (first.failure == null) {
      first.failure =
          cause instanceof Broken broken
              ? broken
              : new Broken("the product's own invariants", cause);
    }
    return first.failure;
  }

  /// Runs the next event.
  void step() {
    try {
      var _ = time.step();
    } catch (RuntimeException | Error thrown) {
      throw fail(thrown);
    }
    if (first.failure != null) {
      throw first.failure;
    }
  }

  void runFor(long nanos) {
    for (long end = time.now() + nanos; time.now() < end; ) {
      step();
    }
  }

  /// Runs until `done` holds, which may take a minute.
  void await(String otherwise, BooleanSupplier done) {
    long end = time.now() + 60 * SECOND;
    while (!done.getAsBoolean()) {
      require(time.now() < end, Rule.EXITS, () -> otherwise);
      runFor(250 * MILLI);
    }
  }

  List<Pod> wanted() {
    return pods.subList(0, size);
  }

  Pod anyPod() {
    return pods.get(random.nextInt(Math.max(1, size)));
  }

  Pod pod(String name) {
    return pods.get(name.charAt(1) - '0');
  }

  int readSize() {
    return isSizeMistyped || (faulty && random.nextInt(10) == 0) ? WantedSize.UNKNOWN : size;
  }

  void grow(int to) {
    size = to;
    wanted().stream().filter(pod -> !pod.exists).forEach(pod -> pod.create(settings));
  }

  /// Whether the wanted members all serve, and know each other as the voters.
  boolean isSettled() {
    if (!wanted().stream().allMatch(Pod::serves)) {
      return false;
    }
    List<Long> ids = wanted().stream().map(pod -> pod.data().memberId).sorted().toList();
    for (Pod pod : wanted()) {
      List<Member> members = pod.membership().members();
      if (members.stream().anyMatch(Member::learner)
          || !members.stream().map(Member::id).sorted().toList().equals(ids)
          || !pod.core().raft().view().hasLeader()) {
        return false;
      }
    }
    return wanted().stream().anyMatch(pod -> pod.core().raft().view().isLeader());
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("size " + size + " at " + time.now() / MILLI + " ms");
    pods.stream().filter(pod -> pod.exists).forEach(pod -> text.append('\n').append(pod.state()));
    return text.toString();
  }
}

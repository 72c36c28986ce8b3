package dev.etcdj.simulation.world;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.check.Checks;
import dev.etcdj.simulation.network.Network;
import dev.etcdj.simulation.workload.Workload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// A cluster, its clients and its faults on one thread, all drawn from one seed. A run has a
/// phase with faults, one with a full disk alone, one without any, and the last checks. With
/// a [SharedCondition], that takes the place of the first two.
public final class World {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  /// After the last fault every member takes a write within this time.
  private static final long RECOVERY_NANOS = 30 * SECOND;

  /// And some time later all members agree, all watchers have everything, no lease is left.
  private static final long CALM_NANOS = 30 * SECOND;

  private static final long LOOK_NANOS = 50 * MILLI;

  private enum Phase {
    SHARED_CONDITION,
    FAULTS,
    REPLACEMENT,
    REPAIR,
    FULL_LEADER,
    RECOVERY,
    CALM,
    OVER
  }

  private final Scenario scenario;
  private final Timeline time = new Timeline();
  private final Trace trace = new Trace(time);
  private final Stats stats = new Stats();
  private final Network network;
  private final Checks checks;
  private final List<Member> members = new ArrayList<>();
  private final List<Member> everyMember = new ArrayList<>();
  private final Map<Long, Member> byId = new HashMap<>();
  private final Workload workload;
  private final SplittableRandom restarts;
  private final FullLeader fullLeader;
  private final Replacement replacement;
  private final DataLoss dataLoss;
  private final SplittableRandom joins;
  private final SharedConditionRun sharedRun;
  private Phase phase;
  private long phaseSince;

  public World(long seed) {
    this(seed, false);
  }

  /// A world whose members all have the same condition, and no other fault.
  public static World withSharedCondition(long seed) {
    return new World(seed, true);
  }

  private World(long seed, boolean shared) {
    SplittableRandom random = new SplittableRandom(seed * 0x9e3779b97f4a7c15L + 1);
    this.scenario =
        shared
            ? Scenario.of(SharedCondition.of(seed, random), random.split())
            : Scenario.of(random.split());
    this.network = new Network(this, scenario.places(), random.split());
    this.checks = new Checks(this, scenario.members(), scenario.places());
    this.restarts = random.split();
    try {
      for (int i = 1; i <= scenario.members(); i++) {
        Member member = new Member(this, i, random.split());
        members.add(member);
        everyMember.add(member);
        byId.put(member.id(), member);
      }
    } catch (StartException impossible) {
      throw new IllegalStateException(impossible);
    }
    this.workload = new Workload(this, random.split());
    this.fullLeader = new FullLeader(this, () -> workload.probe(members));
    Nemesis nemesis = new Nemesis(this, random.split());
    nemesis.begin();
    this.replacement = new Replacement(this, random.split(), scenario.places());
    this.joins = random.split();
    this.dataLoss = new DataLoss(this, random.split());
    this.sharedRun = shared ? new SharedConditionRun(this, scenario.shared(), random) : null;
    this.phase = shared ? Phase.SHARED_CONDITION : Phase.FAULTS;
    if (!shared && scenario.members() >= 3) {
      new UnawareLeader(this, nemesis, random.split()).begin();
    }
    new Replicas(this, random.split()).begin();
  }

  /// Runs to the end.
  ///
  /// @throws Broken when a check fails
  public void run() {
    members.forEach(Member::start);
    workload.begin();
    if (scenario.replaces()) {
      replacement.begin();
    }
    if (scenario.losesData()) {
      dataLoss.begin();
    }
    time.after(LOOK_NANOS, this::look);
    while (phase != Phase.OVER && time.step()) {
      // Each step checks for itself.
    }
    Broken.unless(phase == Phase.OVER, "time goes on", () -> "nothing left to happen");
    finish();
  }

  private void look() {
    disarm();
    long inPhase = time.now() - phaseSince;
    switch (phase) {
      case SHARED_CONDITION -> {
        if (sharedRun.look()) {
          mend();
          enter(Phase.CALM);
        }
      }
      case FAULTS -> {
        if (inPhase >= scenario.faultNanos()) {
          mend();
          if (scenario.replaces()) {
            enter(Phase.REPLACEMENT);
          } else if (scenario.losesData()) {
            enter(Phase.REPAIR);
          } else if (scenario.members() == 1) {
            workload.probe(members);
            enter(Phase.RECOVERY);
          } else {
            enter(Phase.FULL_LEADER);
          }
        }
      }
      case REPLACEMENT -> {
        if (replacement.isOver()) {
          stats.replacements++;
          enter(Phase.FULL_LEADER);
        }
        Broken.unless(
            inPhase < RECOVERY_NANOS, "a member can be replaced", () -> "not since " + phaseSince);
      }
      case REPAIR -> {
        if (dataLoss.isOver()) {
          enter(Phase.FULL_LEADER);
        }
        Broken.unless(
            inPhase < RECOVERY_NANOS,
            "lost data are found or made up for",
            () ->
                "not since "
                    + phaseSince
                    + ", members "
                    + members.stream().map(this::describe).toList());
      }
      case FULL_LEADER -> {
        if (fullLeader.look()) {
          enter(Phase.RECOVERY);
        }
        Broken.unless(
            inPhase < RECOVERY_NANOS, "a leader is found", () -> "none since " + phaseSince);
      }
      case RECOVERY -> {
        if (workload.probed() == members.size()) {
          enter(Phase.CALM);
        }
        Broken.unless(
            inPhase < RECOVERY_NANOS,
            "the cluster recovers",
            () ->
                workload.probed()
                    + " of "
                    + members.size()
                    + " members took a write since "
                    + phaseSince);
      }
      case CALM -> {
        if (agree() && workload.isQuiet()) {
          enter(Phase.OVER);
        }
        Broken.unless(
            inPhase < CALM_NANOS,
            "the cluster comes to rest",
            () ->
                workload.restless() + ", members " + members.stream().map(this::applied).toList());
      }
      case OVER -> {}
    }
    time.after(LOOK_NANOS, this::look);
  }

  /// What an operator does once the disk of a member has room again.
  private void disarm() {
    for (Member member : members) {
      if (member.isServing()
          && !member.isPaused()
          && !member.machine().space().isFull()
          && member.machine().state().alarms().isActive(member.id(), AlarmType.NOSPACE)) {
        AlarmRequest request =
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(member.id())
                .setAlarm(AlarmType.NOSPACE)
                .build();
        var _ =
            member
                .machine()
                .proposer()
                .propose(InternalRaftRequest.ALARM_FIELD_NUMBER, request, _ -> {});
      }
    }
  }

  private void enter(Phase next) {
    phase = next;
    phaseSince = time.now();
    trace.note("phase", 0, next.ordinal(), 0);
  }

  private void mend() {
    network.heal();
    network.lossy(false);
    workload.stop();
    for (Member member : members) {
      member.disk().heal();
      member.stallDisk(0);
      member.resume();
      if (!member.isUp()) {
        member.start();
      }
    }
  }

  private long applied(Member member) {
    return member.isUp() ? member.machine().applier().appliedIndex() : -1;
  }

  private String describe(Member member) {
    return member.isUp() ? member.core().raft().view() + " applied " + applied(member) : "down";
  }

  private boolean agree() {
    long first = applied(members.getFirst());
    return first >= 0
        && members.stream()
            .allMatch(
                member ->
                    applied(member) == first && member.core().raft().view().committed() == first);
  }

  private void finish() {
    for (Member member : members) {
      checks.truth().compare(member, applied(member));
    }
    workload.judge();
  }

  /// A member that the cluster was told of starts with nothing but what `known` says.
  void join(int number, long id, Membership known) {
    InitialCluster cluster = new InitialCluster(id, known.clusterId(), known.members());
    Member member = new Member(this, number, cluster, joins);
    members.add(member);
    everyMember.add(member);
    byId.put(id, member);
    member.start();
  }

  /// A member is none any more.
  void left(Member member) {
    members.remove(member);
  }

  /// Whether there is a member of that id, running or not.
  boolean isMember(long id) {
    return byId.containsKey(id);
  }

  /// A member has ended; it starts again after a while.
  void memberEnded(Member member) {
    dataLoss.ended(member);
    if (member.hasLeft()) {
      return;
    }
    int life = member.life();
    long down =
        restarts.nextInt(5) == 0
            ? restarts.nextLong(5 * SECOND)
            : 10 * MILLI + restarts.nextLong(SECOND);
    time.after(
        down,
        () -> {
          if (!member.isUp() && member.life() == life) {
            member.start();
          }
        });
  }

  /// Whether faults may still happen.
  public boolean faultsAllowed() {
    return phase == Phase.FAULTS;
  }

  DataLoss dataLoss() {
    return dataLoss;
  }

  public Scenario scenario() {
    return scenario;
  }

  public Timeline time() {
    return time;
  }

  public Trace trace() {
    return trace;
  }

  public Stats stats() {
    return stats;
  }

  public Network network() {
    return network;
  }

  public Checks checks() {
    return checks;
  }

  public List<Member> members() {
    return members;
  }

  /// The member with that id, or null when there is none.
  public Member member(long id) {
    return byId.get(id);
  }

  /// Members that there have been.
  public int memberCount() {
    return everyMember.size();
  }

  /// The member with that number, from 1; it may have come later and may have left.
  public Member memberNumber(int number) {
    return everyMember.get(number - 1);
  }

  /// Null for one that was added and has not started yet.
  public Member memberAt(String peerUrl) {
    for (Member member : everyMember) {
      if (Configs.peerUrl(member.number()).equals(peerUrl)) {
        return member;
      }
    }
    return null;
  }

  public Member anyMember(RandomGenerator random) {
    return members.get(random.nextInt(members.size()));
  }

  /// The time since which both have been running.
  public long upSince(Member a, Member b) {
    return Math.max(a.upSince(), b.upSince());
  }
}

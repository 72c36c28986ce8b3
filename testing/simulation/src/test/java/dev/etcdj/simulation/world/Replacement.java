package dev.etcdj.simulation.world;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.cluster.reconfig.PromotionForwarder;
import dev.etcdj.server.cluster.reconfig.QuorumGuard;
import dev.etcdj.server.cluster.reconfig.Succession;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Replaces one member of the cluster while everything else goes on. One operator adds a voter, or
/// a learner that is promoted later; another removes a member; a third updates one. They begin at
/// times of their own, so the changes come in every order and also at once. The first two ask again
/// and again and go by what the members say of themselves, because an answer may be lost.
final class Replacement {
  private static final long MILLI = 1_000_000L;
  private static final long PAUSE_NANOS = 150 * MILLI;

  private final World world;
  private final SplittableRandom random;
  private final int newcomer;
  private Member victim;
  private long promotedFrom;
  private boolean strict;
  private boolean asLearner;
  private boolean newcomerVotes;
  private boolean updated;

  /// @param newcomer number of the member that comes
  Replacement(World world, SplittableRandom random, int newcomer) {
    this.world = world;
    this.random = random;
    this.newcomer = newcomer;
  }

  void begin() {
    victim = world.anyMember(random);
    // The strict check lets few changes through while there are faults.
    strict = random.nextInt(4) == 0;
    asLearner = random.nextInt(4) > 0;
    repeat(sometime(), () -> newcomerVotes, this::add);
    repeat(sometime(), victim::hasLeft, this::remove);
    repeat(sometime(), () -> updated, this::update);
  }

  private long sometime() {
    return 500 * MILLI + random.nextLong(3_500 * MILLI);
  }

  /// Whether the newcomer votes and the victim has gone for good.
  boolean isOver() {
    return newcomerVotes && victim.hasLeft();
  }

  private void repeat(long delayNanos, BooleanSupplier done, Consumer<Member> request) {
    world
        .time()
        .after(
            delayNanos,
            () -> {
              if (!done.getAsBoolean()) {
                ask(world.anyMember(random), request);
                repeat(PAUSE_NANOS, done, request);
              }
            });
  }

  private void ask(Member asked, Consumer<Member> request) {
    try {
      if (asked.isServing() && !asked.isPaused() && !asked.machine().membership().isLearner()) {
        request.accept(asked);
      }
    } catch (EtcdException notNow) {
      world.trace().note("change-refused", asked.number(), notNow.text().hashCode(), 0);
    }
  }

  private void add(Member asked) {
    var membership = asked.machine().membership();
    List<String> urls = List.of(Configs.peerUrl(newcomer));
    var known =
        membership.members().stream().filter(one -> one.peerUrls().equals(urls)).findFirst();
    if (known.isEmpty()) {
      var _ = changes(asked).add(urls, asLearner, _ -> {});
    } else if (!world.isMember(known.get().id())) {
      promotedFrom = world.time().now() + random.nextLong(3_000 * MILLI);
      world.stats().removalsFirst += victim.hasLeft() ? 1 : 0;
      world.join(newcomer, known.get().id(), membership);
      if (random.nextInt(3) == 0) {
        world.time().after(random.nextLong(300 * MILLI), this::interruptNewcomer);
      }
    } else if (!known.get().learner()) {
      newcomerVotes = true;
    } else if (world.time().now() >= promotedFrom) {
      world.members().stream()
          .filter(Member::isLeader)
          .findFirst()
          .ifPresent(leader -> changes(leader).promote(known.get().id(), null, _ -> {}));
    }
  }

  /// Ends its process, perhaps before it has applied the entry that added it.
  private void interruptNewcomer() {
    Member joining = world.memberNumber(newcomer);
    if (joining.isUp() && world.faultsAllowed()) {
      joining.kill();
    }
  }

  private void remove(Member asked) {
    if (asked.machine().membership().member(victim.id()) != null) {
      world.checks().quorumCheckPutOff(victim);
      changes(asked).remove(victim.id(), _ -> {});
    }
  }

  private void update(Member asked) {
    Member moved = world.anyMember(random);
    var _ = changes(asked).update(moved.id(), List.of(Configs.peerUrl(moved.number())), _ -> {});
    updated = true;
  }

  private MemberChanges changes(Member at) {
    return changes(at, strict);
  }

  static MemberChanges changes(Member at, boolean strict) {
    World world = at.world();
    var core = at.core();
    PromotionForwarder.Post nobody = (_, _, _, _, _) -> {};
    return new MemberChanges(
        new QuorumGuard(strict, core.machine().membership(), core.health(), at.clock()),
        new Succession(
            core.raft(),
            core.machine().membership(),
            core.health()::isPreferred,
            core.machine().timers(),
            core.machine().applier()::appliedTerm,
            2_000 * MILLI,
            at.clock()),
        core.machine().proposer(),
        core.machine().committedWait(),
        new PromotionForwarder(
            nobody,
            core.raft(),
            core.machine().membership(),
            core.machine().timers(),
            0,
            at.clock()),
        _ -> {},
        () -> Instant.ofEpochMilli(1_700_000_000_000L + world.time().now() / MILLI),
        Configs.of(world.scenario(), at.number()).cluster().maxLearners());
  }
}

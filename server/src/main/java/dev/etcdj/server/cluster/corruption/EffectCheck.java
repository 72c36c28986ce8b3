package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.core.statemachine.state.WriteSetChecksums;
import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Has the leader compare, all the time, what entries changed on the other members with what they
/// changed here ([WriteSetChecksums]). Nobody reads a store for it.
///
/// Four times a second the leader asks each member for its sums at a few indexes since the last at
/// which both agreed. Where they differ it asks again between two of them, until it has the first
/// entry that did something else. Then all members are asked about that entry, and the majority
/// decides who is wrong.
///
/// Members of etcd do not answer, and are left alone. Everything here runs on the apply loop
/// between two entries, and waits for nothing.
public final class EffectCheck {
  /// Where members answer.
  public static final String PATH = "/members/effects";

  private static final Logger LOG = LoggerFactory.getLogger(EffectCheck.class);
  private static final long PERIOD_NANOS = 250_000_000L;
  private static final long TIMEOUT_NANOS = 500_000_000L;
  private static final long UNREACHABLE_PAUSE_NANOS = 1_000_000_000L;
  private static final long REFUSED_PAUSE_NANOS = 30_000_000_000L;

  /// Parts into which a range is divided.
  private static final int PARTS = 16;

  /// How often a member may be missing at the vote before it is held without it.
  private static final int MAX_VOTES = 4;

  /// Stands for the whole cluster, when it cannot be told who is wrong.
  private static final long NOBODY = 0;

  private final ApplyLoop applyLoop;
  private final WriteSetChecksums own;
  private final RaftHandle raft;
  private final Membership membership;
  private final AlarmStore alarms;
  private final PeerCalls peers;
  private final LongSupplier nanoClock;
  private final ReplicaAlarm alarm;
  private final LongAdder compared = new LongAdder();
  private final LongAdder differences = new LongAdder();

  @OwnedBy("apply-loop")
  private final Map<Long, Comparison> comparisons = new HashMap<>();

  /// Whether members are being asked who is wrong.
  @OwnedBy("apply-loop")
  private boolean voting;

  @OwnedBy("apply-loop")
  private int votes;

  /// How far the comparison with one member has come.
  private static final class Comparison {
    /// Up to here its entries did the same.
    private long agreed;

    private boolean asked;
    private long notBeforeNanos;
    private int failures;
  }

  /// Entries after `low`, up to `high`.
  private record Slice(long low, long high) {
    boolean isOne() {
      return high - low <= 1;
    }
  }

  /// @param own sums of this member
  public EffectCheck(
      ApplyLoop applyLoop,
      WriteSetChecksums own,
      RaftHandle raft,
      Membership membership,
      AlarmStore alarms,
      PeerCalls peers,
      LongSupplier nanoClock,
      ReplicaAlarm alarm) {
    this.applyLoop = applyLoop;
    this.own = own;
    this.raft = raft;
    this.membership = membership;
    this.alarms = alarms;
    this.peers = peers;
    this.nanoClock = nanoClock;
    this.alarm = alarm;
  }

  /// Compares from now on, whenever this member leads.
  public void start(Timers timers) {
    timers.every(
        PERIOD_NANOS,
        () -> {
          if (raft.view().isLeader()) {
            onApplyLoop(this::round);
          }
        });
  }

  private void onApplyLoop(Runnable task) {
    var _ =
        applyLoop.runBetweenEntries(
            _ -> {
              task.run();
              return true;
            });
  }

  /// Entries that did the same here and on another member, as often as there are others. Any
  /// thread.
  public long comparedTotal() {
    return compared.sum();
  }

  /// Entries found to have done something else on another member. Any thread.
  public long differencesTotal() {
    return differences.sum();
  }

  /// Tells another member the sums of this one. Any thread.
  public void serve(byte[] request, PeerCalls.ResponseCallback answer) {
    long[] indexes = EffectMessage.indexes(request, membership.clusterId(), membership.self());
    if (indexes == null) {
      answer.done(400, new byte[0]);
      return;
    }
    onApplyLoop(() -> answer.done(200, EffectMessage.answer(indexes, own)));
  }

  /// While an alarm is up nothing is written, and once it is disarmed what raised it is found again
  /// unless the member was repaired.
  private void round() {
    if (alarms.corrupt()) {
      return;
    }
    long now = nanoClock.getAsLong();
    comparisons.keySet().removeIf(id -> membership.member(id) == null);
    for (Member member : others()) {
      Comparison comparison = comparisons.computeIfAbsent(member.id(), _ -> new Comparison());
      if (!comparison.asked
          && comparison.agreed != own.lastIndex()
          && (comparison.failures == 0 || now - comparison.notBeforeNanos >= 0)) {
        compare(
            member,
            comparison,
            new Slice(own.nearestRetainedIndex(comparison.agreed), own.lastIndex()));
      }
    }
  }

  private List<Member> others() {
    return membership.members().stream()
        .filter(member -> member.id() != membership.self() && !member.peerUrls().isEmpty())
        .toList();
  }

  private void compare(Member member, Comparison comparison, Slice slice) {
    comparison.asked = true;
    ask(
        member,
        comparison,
        points(slice),
        sums -> {
          comparison.asked = false;
          if (sums != null) {
            judge(member, comparison, slice, sums);
          }
        });
  }

  /// What is done with sums, as in an answer; null when there was none.
  private interface Sums {
    void received(long @Nullable [] indexesAndSums);
  }

  private void ask(Member member, Comparison comparison, long[] indexes, Sums then) {
    peers
        .repeatable()
        .post(
            member.peerUrls(),
            PATH,
            EffectMessage.request(membership.clusterId(), member.id(), indexes),
            TIMEOUT_NANOS,
            (status, body) ->
                onApplyLoop(
                    () -> {
                      if (status == 200) {
                        comparison.failures = 0;
                        then.received(EffectMessage.numbers(body));
                        return;
                      }
                      comparison.failures++;
                      comparison.notBeforeNanos =
                          nanoClock.getAsLong()
                              + (status == 0 ? UNREACHABLE_PAUSE_NANOS : REFUSED_PAUSE_NANOS);
                      then.received(null);
                    }));
  }

  /// Both ends and what this member knows between them, at multiples of a power of two: those of
  /// long ago are known at such only.
  private long[] points(Slice slice) {
    long step = Long.highestOneBit(Math.max(1, (slice.high() - slice.low()) / PARTS));
    List<Long> points = new ArrayList<>(List.of(slice.low()));
    for (long at = (slice.low() / step + 1) * step; at < slice.high(); at += step) {
      if (own.hasSumAt(at)) {
        points.add(at);
      }
    }
    points.add(slice.high());
    return points.stream().mapToLong(Long::longValue).distinct().toArray();
  }

  private void judge(Member member, Comparison comparison, Slice asked, long[] theirs) {
    long low = -1;
    long sum = 0;
    for (int at = 0; at + 1 < theirs.length; at += 2) {
      long index = theirs[at];
      if (!own.hasSumAt(index)) {
        continue;
      }
      long difference = own.sumAt(index) - theirs[at + 1];
      if (low >= 0 && difference != sum) {
        Slice found = new Slice(low, index);
        if (found.isOne() || found.equals(asked)) {
          vote(found);
        } else {
          compare(member, comparison, found);
        }
        return;
      }
      if (low >= 0) {
        compared.add(index - low);
      }
      low = index;
      sum = difference;
      comparison.agreed = index;
    }
  }

  // ---- who is wrong -----------------------------------------------------------------------------

  /// What the entries of a slice did, by member; null for one that did not tell.
  private void vote(Slice slice) {
    if (voting || !own.hasSumAt(slice.low()) || !own.hasSumAt(slice.high())) {
      return;
    }
    voting = true;
    List<Member> members = membership.members();
    List<Member> others = others();
    Map<Long, Long> effects = new HashMap<>();
    effects.put(membership.self(), own.sumAt(slice.high()) - own.sumAt(slice.low()));
    int[] missing = {others.size()};
    for (Member member : others) {
      ask(
          member,
          comparisons.computeIfAbsent(member.id(), _ -> new Comparison()),
          new long[] {slice.low(), slice.high()},
          sums -> {
            if (sums != null && sums.length == 4 && sums[0] == slice.low()) {
              effects.put(member.id(), sums[3] - sums[1]);
            }
            if (--missing[0] == 0) {
              voting = false;
              count(slice, new EffectVote(members, effects));
            }
          });
    }
  }

  private void count(Slice slice, EffectVote vote) {
    boolean decided = !vote.majority().isEmpty();
    if (vote.isUnanimous() || (!decided && !vote.isComplete() && ++votes < MAX_VOTES)) {
      return;
    }
    votes = 0;
    differences.increment();
    List<Long> wrong = vote.suspects();
    LOG.atError()
        .addKeyValue("first-index", slice.low() + 1)
        .addKeyValue("last-index", slice.high())
        .addKeyValue("leader-id", MemberIds.hex(membership.self()))
        .addKeyValue("member-ids", wrong.stream().map(MemberIds::hex).toList())
        .addKeyValue("quorum-exist", decided)
        .log("Detected log entries that have changed something else on another member");
    if (vote.isDecided()) {
      wrong.forEach(id -> alarm.accuse(id, vote.isConfirmed()));
    } else {
      alarm.accuse(NOBODY, false);
    }
  }
}

package dev.etcdj.server.autojoin;

import static java.util.Objects.requireNonNull;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.server.autojoin.Advice.Step;
import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Position;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.autojoin.JoinPeers.Round;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// What one round of responses means to a member with data: whether another cluster prevails over
/// its own, and what the operator should do if it has no leader. Members that see the same
/// responses come to the same result (ADR 30, parts 5 and 9).
final class Survey {
  /// A member with data.
  private record Holder(int index, long id, ClusterView view) {
    boolean leads() {
      return view.leader() == id;
    }
  }

  /// The members that have responded for one cluster.
  ///
  /// @param newest the view of the member that has the most data
  /// @param live it has a leader, or a majority of its voters runs
  private record Side(List<Holder> holders, ClusterView newest, boolean live) {
    int voters() {
      return newest.voters().size();
    }
  }

  private final JoinPeers peers;
  private final Round round;
  private final Holder self;
  private final boolean hasBackup;
  private final LongPredicate isRemoved;

  /// Whether this member leads or is the only voter, and so has seen every change of the members.
  private final boolean knowsAll;

  /// All that have responded with data and do not yield to another cluster, and this member.
  private final List<Holder> holders = new ArrayList<>();

  private final Side own;
  private final List<Side> rivals = new ArrayList<>();

  /// @param hasBackup whether a new cluster is restored from its predecessor's backup
  /// @param isRemoved whether this member knows that an ID was removed
  Survey(
      JoinPeers peers,
      Status status,
      Round round,
      boolean hasLeader,
      boolean hasBackup,
      LongPredicate isRemoved) {
    this.isRemoved = isRemoved;
    this.peers = peers;
    this.round = round;
    this.hasBackup = hasBackup;
    this.self = new Holder(peers.self(), status.id(), requireNonNull(status.cluster()));
    holders.add(self);
    round
        .statuses()
        .forEach(
            (index, other) -> {
              if (other.cluster() != null && !other.cluster().yields()) {
                holders.add(new Holder(index, other.id(), other.cluster()));
              }
            });
    this.knowsAll =
        self.leads()
            || self.view.voters().stream().map(Position::id).toList().equals(List.of(self.id));
    List<Holder> same = new ArrayList<>();
    Map<Long, List<Holder>> others = new TreeMap<>();
    for (Holder holder : holders) {
      if (holder.view.id() != self.view.id() || ((hasLeader || knowsAll) && hasSplitOff(holder))) {
        others.computeIfAbsent(holder.view.id(), _ -> new ArrayList<>()).add(holder);
      } else {
        same.add(holder);
      }
    }
    this.own = side(same, hasLeader);
    others.values().forEach(members -> rivals.add(side(members, false)));
  }

  /// An old copy of a volume, or a forced recovery, can give two clusters with one ID.
  private boolean hasSplitOff(Holder other) {
    boolean sameLeader =
        !knowsAll && other.view.leader() != 0 && other.view.leader() == self.view.leader();
    return other.id != self.id && !sameLeader && self.view.memberAt(other.index) != other.id;
  }

  private static Side side(List<Holder> members, boolean hasLeader) {
    ClusterView newest = best(members).view;
    List<Position> voters = newest.voters();
    List<Holder> voting =
        members.stream()
            .filter(member -> voters.contains(new Position(member.index, member.id, false)))
            .toList();
    boolean live =
        hasLeader || voting.stream().anyMatch(Holder::leads) || voting.size() > voters.size() / 2;
    return new Side(members, newest, live);
  }

  /// The member with the most data, and the first in the list among equals. The revision comes
  /// first, because a recovery raises it but may lower the index.
  private static Holder best(List<Holder> members) {
    return members.stream()
        .max(
            Comparator.<Holder>comparingLong(member -> member.view.revision())
                .thenComparingLong(member -> member.view.committed())
                .thenComparingInt(member -> -member.index))
        .orElseThrow();
  }

  /// Whether a member of another cluster has responded, and does not yield.
  boolean hasRival() {
    return !rivals.isEmpty();
  }

  /// Whether one of these listed members is silent, or still runs in another cluster.
  boolean mayBeRivals(List<Integer> indexes) {
    return indexes.stream().anyMatch(round.problems()::containsKey)
        || !rivalsAmong(indexes).isEmpty();
  }

  private List<Holder> rivalsAmong(List<Integer> indexes) {
    return rivals.stream()
        .flatMap(side -> side.holders.stream())
        .filter(holder -> indexes.contains(holder.index))
        .toList();
  }

  /// Whether this member's cluster has a leader, or the voters to elect one.
  boolean isLive() {
    return own.live;
  }

  /// The members of the clusters that prevail over this member's, by index.
  List<Integer> winners() {
    return rivals.stream()
        .filter(rival -> prevails(rival, own) || showsOldCopy(rival))
        .flatMap(rival -> rival.holders.stream())
        .map(Holder::index)
        .toList();
  }

  /// A member of this cluster that its leader has never heard of has joined after the leader's data
  /// was copied. The rival then prevails even without a quorum.
  private boolean showsOldCopy(Side rival) {
    return knowsAll
        && rival.newest.id() == self.view.id()
        && !isLater(own, rival)
        && rival.holders.stream().anyMatch(holder -> !isRemoved.test(holder.id));
  }

  /// Never true both ways.
  private boolean prevails(Side one, Side other) {
    if (isLater(one, other)) {
      return !outweighsLater(other, one);
    }
    if (isLater(other, one)) {
      return outweighsLater(one, other);
    }
    if (!one.live || !other.live) {
      return one.live;
    }
    return Comparator.comparingInt(Side::voters)
            .thenComparingLong(side -> side.newest.revision())
            .thenComparingLong(side -> side.newest.id())
            .thenComparingInt(side -> -best(side.holders).index)
            .compare(one, other)
        > 0;
  }

  /// The revisions of two clusters can be compared only if one may descend from the other.
  private boolean isLater(Side one, Side other) {
    return (hasBackup || one.newest.id() == other.newest.id())
        && RecoveryRevision.isLater(one.newest.revision(), other.newest.revision());
  }

  /// A stray volume does not stop a working cluster that is at least as large as its own was.
  private static boolean outweighsLater(Side earlier, Side later) {
    return earlier.live && !later.live && earlier.voters() >= later.voters();
  }

  /// Whether a member of the same cluster has this member in its list.
  boolean isExpected() {
    return own.holders.stream()
        .anyMatch(other -> other.id != self.id && other.view.memberAt(self.index) == self.id);
  }

  long highestRevision() {
    return round.statuses().values().stream()
        .map(Status::cluster)
        .mapToLong(view -> view == null ? 0 : view.revision())
        .reduce(self.view.revision(), Math::max);
  }

  /// The members, and the wanted members, that have given no status, by index.
  List<Integer> missing(int size) {
    SortedSet<Integer> needed = new TreeSet<>();
    IntStream.range(0, size).forEach(needed::add);
    own.newest.positions().forEach(position -> needed.add(position.index()));
    return needed.stream().filter(round.problems()::containsKey).toList();
  }

  /// For the only voter, which waits for the other wanted members.
  Advice adviseSoleVoter(int size, String reason) {
    List<Integer> missing = missing(size).stream().filter(index -> index < size).toList();
    if (missing.isEmpty()) {
      return Advice.waitFor(
          reason + "; the other members run, but have not joined",
          "take the step that their logs name");
    }
    Advice advice = adviseMissing(missing, size);
    return new Advice(
        advice.step(), advice.members(), reason + "; " + advice.reason(), advice.remedy());
  }

  /// For a member that yields to the cluster of `winners`.
  Advice adviseYielding(List<Integer> winners) {
    List<Holder> running = rivalsAmong(winners);
    if (running.isEmpty()) {
      return Advice.start(
          peers.names(winners),
          "%s ran in a cluster that prevails over this member's, and do not respond"
              .formatted(peers.names(winners)));
    }
    ClusterView other = best(running).view;
    return setAside(
        "%s run cluster %s at revision %d with %d voters, which prevails over this member's cluster %s at revision %d with %d"
            .formatted(
                peers.names(running.stream().map(Holder::index).toList()),
                MemberIds.hex(other.id()),
                other.revision(),
                other.voters().size(),
                MemberIds.hex(self.view.id()),
                self.view.revision(),
                own.voters()));
  }

  private Advice setAside(String reason) {
    return new Advice(
        Step.SET_ASIDE,
        List.of(peers.name(self.index)),
        reason,
        "run `%s` on %s, which keeps its data under another name and joins the others"
            .formatted(command(OperatorRequest.SET_ASIDE, self), peers.name(self.index)));
  }

  /// The leader of this member's cluster, unless it runs on older data than this member.
  private @Nullable Holder leader() {
    return own.holders.stream()
        .filter(Holder::leads)
        .filter(
            leader ->
                leader.view.memberAt(self.index) == self.id
                    || best(List.of(leader, self)).id == leader.id)
        .findFirst()
        .orElse(null);
  }

  /// This member's term if its leader has responded that it does not lead, else 0.
  long endedTerm() {
    boolean steppedDown =
        own.holders.stream().anyMatch(other -> other.id == self.view.leader() && !other.leads());
    return steppedDown ? self.view.term() : 0;
  }

  boolean findsLeader() {
    return leader() != null;
  }

  /// For a member that has had no leader for a while.
  ///
  /// @param backupRevision the newest revision that the backup can restore; 0 if unknown
  Advice adviseWithoutLeader(int size, long backupRevision) {
    List<Integer> missing = missing(size);
    if (!winners().isEmpty()) {
      // This cluster may be the one that prevails, once its other members are back.
      List<Integer> absent =
          own.newest.voters().stream()
              .map(Position::index)
              .filter(index -> missing.contains(index) && !JoinPeers.isBeyond(index, size))
              .toList();
      return !absent.isEmpty() && own.holders.size() + absent.size() > own.voters() / 2
          ? adviseMissing(absent, size)
          : adviseYielding(winners());
    }
    Holder leader = leader();
    if (leader != null && leader.view.memberAt(self.index) != self.id) {
      return setAside(
          "%s leads the cluster, which does not know this member's ID"
              .formatted(peers.name(leader.index)));
    }
    if (own.live) {
      return new Advice(
          Step.FIX_NETWORK,
          List.of(peers.name(self.index)),
          leader == null
              ? "a majority of the voters runs with its data, but elects no leader"
              : "%s leads the cluster, but does not reach this member"
                  .formatted(peers.name(leader.index)),
          "check that all members reach each other's peer ports, and their logs for a slow or full disk");
    }
    return missing.isEmpty() ? adviseRecovery(backupRevision) : adviseMissing(missing, size);
  }

  /// A silent member may have more data, or may have been told to recover the quorum itself.
  private Advice adviseMissing(List<Integer> missing, int size) {
    String reason = peers.problems(round, missing);
    if (missing.stream().anyMatch(index -> !round.isSilent(index))) {
      return Advice.fixSettings(peers.names(missing), reason);
    }
    return missing.stream().allMatch(index -> JoinPeers.isBeyond(index, size))
        ? Advice.raiseSize(
            missing.getLast() + 1, reason + ", and stopped before the cluster could shrink")
        : Advice.start(
            peers.names(missing.stream().filter(i -> !JoinPeers.isBeyond(i, size)).toList()),
            reason);
  }

  private Advice adviseRecovery(long backupRevision) {
    // A member of a cluster that this one prevails over is no candidate.
    List<Holder> survivors = new ArrayList<>(own.holders);
    rivals.stream()
        .filter(rival -> !prevails(own, rival))
        .forEach(rival -> survivors.addAll(rival.holders));
    Holder best = best(survivors);
    List<Integer> replaced =
        round.statuses().entrySet().stream()
            .filter(response -> response.getValue().provesReplaced(best.view.revision()))
            .map(Map.Entry::getKey)
            .toList();
    if (!replaced.isEmpty()) {
      // A recovery would go above the take-over, so the record would not stop its cluster.
      return setAside(
          "%s have proof that a restored cluster has taken over from this one"
              .formatted(peers.names(replaced)));
    }
    List<Integer> lost =
        own.newest.voters().stream()
            .filter(voter -> own.holders.stream().noneMatch(holder -> holder.id == voter.id()))
            .map(Position::index)
            .toList();
    String name = peers.name(best.index);
    return new Advice(
        Step.RECOVER_QUORUM,
        List.of(name),
        "the voters %s have lost their data, and %s has the most that is left%s"
            .formatted(peers.names(lost), name, backupNote(best.view.revision(), backupRevision)),
        "if their volumes cannot be brought back, run `%s` on %s, which may lose the latest writes"
            .formatted(command(OperatorRequest.RECOVER_QUORUM, best), name));
  }

  /// Empty unless the backup has more than the survivor.
  static String backupNote(long revision, long backupRevision) {
    return backupRevision <= revision
        ? ""
        : "; the backup has more (revision %d, the survivor %d), and restoring it would keep those writes"
            .formatted(backupRevision, revision);
  }

  private static String command(OperatorRequest request, Holder holder) {
    return request.command(holder.view.dataDir());
  }
}

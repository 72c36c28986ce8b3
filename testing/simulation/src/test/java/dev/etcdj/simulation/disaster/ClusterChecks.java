package dev.etcdj.simulation.disaster;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A client that writes, and the checks of what happens to its writes: the invariants of auto-join
/// (ADR 30), [Rule#DELETES] for data directories, [Rule#REVISIONS] and [Rule#ADVICE].
final class ClusterChecks {
  private record Term(long clusterId, long term) {}

  private final PodWorld world;
  private final Set<Long> usedIds = new HashSet<>();
  private final Map<Term, Long> leaders = new HashMap<>();

  /// In the order in which the client learned of them.
  final List<Write> acknowledged = new ArrayList<>();

  /// When a cluster was formed, restored or forced.
  final List<Long> recoveryNanos = new ArrayList<>();

  /// The acknowledged writes from this one on have revisions that a recovery must avoid.
  private int firstKnowable;

  /// The newest state that the client has seen.
  private Write newest;

  /// A recovery has happened, and the client has not seen its loss yet.
  private boolean mayLoseWrites;

  /// A recovery happened while its revision could not be read from the backup or written to it.
  private boolean hadBlindRecovery;

  /// The members of a cluster may be removed, and its terms may repeat.
  private boolean hasForked;

  /// When the cluster was first whole after the last recovery.
  private long settledNanos;

  /// All members are empty and run without auto-join. They form the first cluster, and the client
  /// stays away until it is whole.
  boolean isBootstrapping;

  /// The members run as two clusters, which both serve until one hears of the other.
  boolean hasTwoClusters;

  ClusterChecks(PodWorld world) {
    this.world = world;
  }

  /// Raft would count the votes of an empty volume as those of the ID's earlier volume. So the ID
  /// must be new before the member sends its first message.
  void created(Pod pod, Volume.Data data, boolean forms) {
    if (forms && !world.hasAutoJoin) {
      world.require(isBootstrapping, Rule.ADVICE, () -> pod + " bootstraps a second cluster");
      return;
    }
    world.require(
        usedIds.add(data.memberId),
        "never a vote from a member that forgot",
        () -> pod + " is empty and has the ID of a lost volume");
    if (forms) {
      requireOthersEmpty(pod);
      world.happened("clusters formed", pod);
      recovered();
      // Nothing tells this from a first start.
      firstKnowable = acknowledged.size();
    }
  }

  private void requireOthersEmpty(Pod founder) {
    for (Pod other : world.pods) {
      Volume.Data data = other.data();
      world.require(
          other == founder || data == null || !data.hasEntries || data.removed || hasForked,
          "never two clusters",
          () -> "%s forms one while %s has data".formatted(founder, other));
    }
  }

  void restored(Pod pod, String kind, MemoryRestore restore) {
    requireOthersEmpty(pod);
    world.happened(kind, restore.state + ", " + restore.restored);
    recovered();
  }

  void recoversQuorum(Pod pod) {
    world.happened("quorums recovered", pod);
    hasForked = true;
    recovered();
  }

  /// A volume has come back with data that the running cluster may have left behind.
  void dataReturns() {
    hasForked = true;
  }

  /// The cluster is whole again, so the strict checks hold from here on.
  void settled() {
    hasForked = false;
    settledNanos = Math.min(settledNanos, world.time.now());
    leaders.clear();
  }

  void recovered() {
    mayLoseWrites = true;
    settledNanos = Long.MAX_VALUE;
    recoveryNanos.add(world.time.now());
    boolean hadOne = hadBlindRecovery;
    hadBlindRecovery |= world.backupChecks.isBlind();
    if ((hadOne || world.backupChecks.isBlind()) && world.backupChecks.hasClockJumped()) {
      // Only the backup and the clock outlive the volumes, and here both have failed.
      firstKnowable = acknowledged.size();
      world.count("recoveries with neither backup nor clock");
    }
  }

  void stepped(PodProcess process) {
    Volume.Data data = process.data;
    RaftView view = process.core.raft().view();
    KvStore keys = process.core.machine().state().kv();
    data.hasEntries |= view.committed() > 0;
    if (keys.revision() != process.checkedRevision) {
      process.checkedRevision = keys.revision();
      data.state = world.writes.stateOf(keys);
    }
    if (view.isLeader() && view.term() != process.checkedTerm && !hasForked) {
      process.checkedTerm = view.term();
      long first = leaders.computeIfAbsent(new Term(data.clusterId, view.term()), _ -> view.self());
      world.require(first == view.self(), "one leader in a term", view::toString);
    }
  }

  void removed(Pod pod, Volume.Data data) {
    world.require(
        data.removed || pod.index >= world.size || hasForked,
        "a wanted member with data is never removed",
        pod::toString);
    data.removed = true;
  }

  void foundRollback(Pod pod, Volume.Data data) {
    world.require(
        data.isOldCopy, "only an old volume lacks entries", () -> pod + " has " + data.state);
  }

  void deletes(Pod pod, Volume.Data deleted) {
    world.happened("stores deleted", pod + ", " + deleted.state);
    world.require(
        world.pods.stream()
            .map(Pod::data)
            .anyMatch(
                other -> other != null && other != deleted && other.state.includes(deleted.state)),
        Rule.DELETES,
        () -> "%s deletes a store with %s, which no member has".formatted(pod, deleted.state));
  }

  /// Writes through `pod`, if its client port is open.
  void write(Pod pod) {
    if (!pod.serves() || isBootstrapping) {
      return;
    }
    PodProcess process = pod.process;
    Write write = world.writes.add(world.time.now());
    boolean mustFail = world.fences.mustRefuse(process);
    boolean isSecond = world.fences.isSecondCluster(process);
    var _ =
        process
            .core
            .machine()
            .proposer()
            .propose(
                InternalRaftRequest.PUT_FIELD_NUMBER,
                WriteTree.request(write),
                result -> {
                  if (!(result instanceof ApplyResult.Refused)) {
                    world.require(!mustFail, Rule.STAYS_OUT, pod::state);
                    world.require(!isSecond, Rule.ONE_CLUSTER, pod::state);
                    process.after(0, () -> acknowledge(process, write));
                  }
                });
  }

  private void acknowledge(PodProcess process, Write write) {
    stepped(process);
    world.count("writes");
    write.acknowledgedNanos = world.time.now();
    world.require(
        write.revision < 100_000_000_000_000L, Rule.REVISIONS, () -> "Lua rounds " + write);
    if (newest == null || hasTwoClusters || write.includes(newest)) {
      newest = write;
    } else if (!newest.includes(write)) {
      requireRecovery(process.pod, write);
      requireNewRevisions(process, write);
      newest = write;
    }
    acknowledged.add(write);
    mayLoseWrites &= write.proposedNanos < settledNanos;
  }

  /// Each recovery explains one change of history. Two clusters that both serve change it again.
  private void requireRecovery(Pod pod, Write write) {
    world.require(
        mayLoseWrites,
        world.operator.hasActed() ? Rule.ADVICE : "no acknowledged write is lost",
        () -> "%s acknowledges %s, and lacks %s".formatted(pod, write, newest));
    mayLoseWrites = false;
    world.happened("losses of writes", newest + ", then " + write);
  }

  /// A watcher that resumes behind a lost write must be told that its revision is compacted.
  private void requireNewRevisions(PodProcess process, Write write) {
    long compacted = process.core.machine().state().kv().compactedRevision();
    for (Write seen : acknowledged.subList(firstKnowable, acknowledged.size())) {
      world.require(
          seen.revision < compacted || write.includes(seen),
          Rule.REVISIONS,
          () ->
              "%s lacks %s, acknowledges %s, and is compacted at %d"
                  .formatted(process.pod, seen, write, compacted));
    }
  }
}

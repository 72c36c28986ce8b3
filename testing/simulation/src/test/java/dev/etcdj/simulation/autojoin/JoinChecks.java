package dev.etcdj.simulation.autojoin;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.cluster.raftnode.RaftView;
import dev.etcdj.server.statemachine.state.ApplyResult;
import dev.etcdj.simulation.check.Broken;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// The invariants of auto-join (ADR 30), and the writes by which a loss would show.
final class JoinChecks {
  private record Term(long clusterId, long term) {}

  private final JoinWorld world;
  private final Set<Long> usedIds = new HashSet<>();
  private final Map<Term, Long> leaders = new HashMap<>();

  /// The cluster that was formed last, and the highest revision that it has acknowledged.
  private long clusterId;

  private long acknowledgedRevision;
  private boolean forming;

  /// The operator is recovering a lost quorum, which removes members and may lose writes.
  boolean recovering;

  JoinChecks(JoinWorld world) {
    this.world = world;
  }

  void forms(Pod founder) {
    for (Pod other : world.pods) {
      Broken.unless(
          other.volume == null || !other.volume.hasEntries || other.volume.removed,
          "never two clusters",
          () -> "m%d forms one while m%d has data".formatted(founder.index, other.index));
    }
    forming = true;
    world.count("clusters formed");
  }

  /// Raft would count the votes of an empty volume as those of the ID's earlier volume. So the ID
  /// must be new before the member sends its first message.
  void created(Pod pod) {
    Broken.unless(
        usedIds.add(pod.volume.memberId),
        "never a vote from a member that forgot",
        () -> "m%d is empty and has the ID of a lost volume".formatted(pod.index));
    if (forming) {
      forming = false;
      clusterId = pod.volume.clusterId;
      acknowledgedRevision = 0;
    }
  }

  void stepped(Pod pod) {
    RaftView view = pod.replica.raft().view();
    pod.volume.hasEntries |= view.committed() > 0;
    if (view.isLeader() && !recovering) {
      long first =
          leaders.computeIfAbsent(new Term(pod.volume.clusterId, view.term()), _ -> view.self());
      Broken.unless(first == view.self(), "one leader in a term", view::toString);
    }
  }

  void removed(Pod pod) {
    Broken.unless(
        pod.volume.removed || pod.index >= world.size || recovering,
        "a wanted member with data is never removed",
        () -> "m" + pod.index);
    pod.volume.removed = true;
  }

  void write(Pod pod) {
    Broken.unless(
        pod.volume.clusterId == clusterId,
        "never two clusters",
        () -> "m%d serves an earlier cluster".formatted(pod.index));
    var machine = pod.replica.machine();
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    long before = acknowledgedRevision;
    var _ =
        machine
            .proposer()
            .propose(
                InternalRaftRequest.PUT_FIELD_NUMBER,
                put,
                result -> {
                  if (!(result instanceof ApplyResult.Refused) && !recovering) {
                    acknowledged(before, machine.state().revision());
                  }
                });
  }

  private void acknowledged(long before, long revision) {
    Broken.unless(
        revision > before,
        "no acknowledged write is lost",
        () -> "revision %d follows %d".formatted(revision, before));
    acknowledgedRevision = Math.max(acknowledgedRevision, revision);
    world.count("writes");
  }

  void beginRecovery() {
    recovering = true;
    acknowledgedRevision = 0;
    leaders.clear();
  }
}

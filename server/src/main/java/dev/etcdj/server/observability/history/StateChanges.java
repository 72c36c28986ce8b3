package dev.etcdj.server.observability.history;

import static dev.etcdj.server.observability.history.HistoryRecorder.event;

import com.google.common.collect.Sets;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryEvent.Kind;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.metrics.StorageMetrics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Finds events by comparing a member's state with what it was at the last call. So no other part
/// has to report to the history, and a state that lasts less than a second can be missed.
@OwnedBy("reports")
public final class StateChanges {
  private final Supplier<RaftView> raft;
  private final Predicate<RaftView> leadsByTransfer;
  private final Membership membership;
  private final LongPredicate isConnected;
  private final AlarmStore alarmStore;
  private final Metrics metrics;
  private final Increases counters = new Increases();

  /// The last leader that was known, and its term.
  private long leader;

  private long term;
  private boolean hasLeader;
  private Map<Long, String> members = Map.of();
  private final Map<Long, Boolean> connected = new HashMap<>();
  private Set<AlarmMember> alarms = Set.of();
  private long compactedRevision;
  private boolean hasSampled;

  /// @param isConnected whether the member has a stream from the peer with that ID
  public StateChanges(
      Supplier<RaftView> raft,
      Predicate<RaftView> leadsByTransfer,
      Membership membership,
      LongPredicate isConnected,
      AlarmStore alarmStore,
      Metrics metrics) {
    this.raft = raft;
    this.leadsByTransfer = leadsByTransfer;
    this.membership = membership;
    this.isConnected = isConnected;
    this.alarmStore = alarmStore;
    this.metrics = metrics;
    this.compactedRevision = Math.max(0, (long) metrics.storage().mvccCompactRevision.value());
  }

  /// @param samples whether to look for routine work too, which can be frequent
  List<HistoryEvent.Builder> poll(boolean samples) {
    List<HistoryEvent.Builder> events = new ArrayList<>();
    pollMembers(events);
    pollPeers(events);
    pollLeader(events);
    pollAlarms(events);
    if (samples) {
      pollStore(events);
      hasSampled = true;
    }
    return events;
  }

  private void pollMembers(List<HistoryEvent.Builder> events) {
    Map<Long, String> before = members;
    members = membership.members().stream().collect(Collectors.toMap(Member::id, Member::name));
    connected.keySet().retainAll(members.keySet());
    // Until a joining member finds itself, it catches up on changes from before its time.
    if (!before.containsKey(membership.self())) {
      return;
    }
    before.forEach(
        (id, name) -> {
          if (!members.containsKey(id)) {
            events.add(event(Kind.MEMBER_REMOVED).setMember(id).setDetail(name));
          }
        });
    // A founding member learns of the others before it knows a leader.
    if (leader != 0) {
      Sets.difference(members.keySet(), before.keySet())
          .forEach(id -> events.add(about(Kind.MEMBER_ADDED, id)));
    }
  }

  /// A peer that has ever started has until the first sample to connect.
  private void pollPeers(List<HistoryEvent.Builder> events) {
    members.forEach(
        (id, name) -> {
          boolean now = isConnected.test(id);
          boolean isExpected = connected.containsKey(id) || (hasSampled && !name.isEmpty());
          if (id != membership.self()
              && (now || isExpected)
              && !Objects.equals(connected.put(id, now), now)) {
            events.add(about(now ? Kind.PEER_CONNECTED : Kind.PEER_LOST, id));
          }
        });
  }

  private void pollLeader(List<HistoryEvent.Builder> events) {
    for (TransferReason.Kind reason : TransferReason.Kind.values()) {
      if (counters.of(reason, metrics.server().leaderTransfers.with(reason.label()).value()) > 0) {
        events.add(event(Kind.LEADER_TRANSFERRED).setDetail(reason.label()));
      }
    }
    RaftView view = raft.get();
    if (view.hasLeader() && (!hasLeader || view.term() != term)) {
      events.add(
          about(Kind.LEADER_ELECTED, view.leader())
              .setNumber(view.term())
              .setPreviousLeader(view.term() == term ? 0 : leader)
              .setByTransfer(leadsByTransfer.test(view)));
      leader = view.leader();
      term = view.term();
    } else if (hasLeader && !view.hasLeader()) {
      events.add(event(Kind.LEADER_LOST).setMember(leader));
    }
    hasLeader = view.hasLeader();
  }

  private void pollAlarms(List<HistoryEvent.Builder> events) {
    Set<AlarmMember> before = alarms;
    alarms = Set.copyOf(alarmStore.all());
    for (AlarmMember alarm : Sets.symmetricDifference(before, alarms)) {
      events.add(
          event(alarms.contains(alarm) ? Kind.ALARM_RAISED : Kind.ALARM_CLEARED)
              .setMember(alarm.getMemberID())
              .setDetail(alarm.getAlarm().name()));
    }
  }

  private void pollStore(List<HistoryEvent.Builder> events) {
    StorageMetrics storage = metrics.storage();
    Map.of(
            Kind.DEFRAGMENTED,
            storage.diskBackendDefragDuration,
            Kind.SNAPSHOT_TAKEN,
            storage.diskBackendSnapshotDuration,
            Kind.SNAPSHOT_RECEIVED,
            storage.snapDbSaveTotalDuration)
        .forEach(
            (kind, histogram) -> {
              if (counters.of(kind, histogram.count()) > 0) {
                events.add(event(kind));
              }
            });
    long compacted = (long) storage.mvccCompactRevision.value();
    // A snapshot brings the result of a compaction that may have run long ago.
    if (compacted > compactedRevision
        && events.stream().noneMatch(event -> event.getKind() == Kind.SNAPSHOT_RECEIVED)) {
      events.add(event(Kind.COMPACTED).setNumber(compacted));
    }
    compactedRevision = Math.max(compactedRevision, compacted);
  }

  private HistoryEvent.Builder about(Kind kind, long member) {
    return event(kind).setMember(member).setDetail(members.getOrDefault(member, ""));
  }
}

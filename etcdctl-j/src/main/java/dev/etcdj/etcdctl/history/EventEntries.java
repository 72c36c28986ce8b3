package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.text.SafeText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/// Turns the members' events into entries. What several members have seen becomes one entry.
final class EventEntries {
  static final String REMOVED = " was removed from the cluster.";

  /// A member has no leader for a moment in every election.
  private static final long MIN_LEADERLESS_MILLIS = 2_500;

  /// The members of a cluster do not start at the same moment.
  private static final long MIN_LEADERLESS_START_MILLIS = 30_000;

  /// After these, a member no longer observes the state that it has reported.
  private static final Set<HistoryEvent.Kind> INTERRUPTIONS =
      Set.of(
          HistoryEvent.Kind.STOPPED,
          HistoryEvent.Kind.FAILED,
          HistoryEvent.Kind.CRASHED,
          HistoryEvent.Kind.STARTED);

  private final ClusterHistory history;
  private final Episodes episodes = new Episodes();
  private final List<TimelineEntry> entries = new ArrayList<>();

  /// A member that catches up reports the cluster's changes late, so the first report counts.
  private final Map<String, TimelineEntry> changes = new HashMap<>();

  private EventEntries(ClusterHistory history) {
    this.history = history;
  }

  static List<TimelineEntry> of(ClusterHistory history) {
    EventEntries collected = new EventEntries(history);
    for (MemberHistory member : history.members()) {
      List<HistoryEvent> events = member.events();
      for (int i = 0; i < events.size(); i++) {
        collected.add(member.name(), events.get(i), events.subList(i + 1, events.size()));
      }
    }
    collected.entries.addAll(collected.changes.values());
    collected.entries.addAll(collected.episodes.entries());
    return collected.entries;
  }

  private void add(String member, HistoryEvent event, List<HistoryEvent> later) {
    long time = event.getTimeMillis();
    String other = history.name(event.getMember());
    String detail = SafeText.of(event.getDetail());
    switch (event.getKind()) {
      case STARTED -> {
        addEvent(Kind.START, member, time, "started, with etcd-j " + detail);
        addLeaderless(member, time, later, MIN_LEADERLESS_START_MILLIS);
      }
      case STOPPED -> addDowntime(Kind.STOP, member, time, later, "was shut down");
      case FAILED -> addDowntime(Kind.CRASH, member, time, later, "stopped by itself: " + detail);
      case CRASHED ->
          addDowntime(
              Kind.CRASH, member, time, later, "was killed or crashed, up to 10 s after this time");
      case PAUSED ->
          episodes.add(
              "",
              event.getNumber(),
              TimelineEntry.lasting(
                  Kind.PAUSE,
                  member,
                  time - event.getNumber(),
                  time,
                  "%s was paused or got no CPU for over %s."
                      .formatted(member, Units.seconds(event.getNumber() / 1e3))));
      case LEADER_LOST -> addLeaderless(member, time, later, MIN_LEADERLESS_MILLIS);
      // The entry names the member that noticed first.
      case PEER_LOST ->
          episodes.add(
              "",
              -time,
              until(
                  TimelineEntry.event(
                      Kind.UNREACHABLE,
                      other,
                      time,
                      member + " lost its connection to " + other + "."),
                  later,
                  end ->
                      end.getMember() == event.getMember()
                          && (end.getKind() == HistoryEvent.Kind.PEER_CONNECTED
                              || end.getKind() == HistoryEvent.Kind.MEMBER_REMOVED)));
      case ALARM_RAISED ->
          episodes.add(
              detail,
              0,
              until(
                  TimelineEntry.event(
                      Kind.ALARM, other, time, other + " had the alarm " + detail + "."),
                  later,
                  end ->
                      end.getKind() == HistoryEvent.Kind.ALARM_CLEARED
                          && end.getMember() == event.getMember()
                          && end.getDetail().equals(event.getDetail())));
      case MEMBER_ADDED ->
          addChange(
              Kind.MEMBERSHIP,
              other,
              time,
              "%s (%x) was added to the cluster.".formatted(other, event.getMember()));
      case MEMBER_REMOVED ->
          addChange(
              Kind.MEMBERSHIP,
              other,
              time,
              "%s (%x)".formatted(other, event.getMember()) + REMOVED);
      case COMPACTED ->
          addChange(
              Kind.COMPACTION,
              "",
              time,
              "The store was compacted to revision " + event.getNumber() + ".");
      case DEFRAGMENTED -> addEvent(Kind.DEFRAGMENTATION, member, time, "was defragmented");
      case SNAPSHOT_TAKEN ->
          addEvent(Kind.SNAPSHOT, member, time, "took a snapshot for a client, a backup or a peer");
      case SNAPSHOT_RECEIVED ->
          addEvent(Kind.SNAPSHOT, member, time, "received a snapshot from the leader");
      // These end another entry, have a class of their own, or are of a later release.
      case PEER_CONNECTED,
          ALARM_CLEARED,
          LEADER_ELECTED,
          KEYS_LOST,
          LEADER_TRANSFERRED,
          UNKNOWN,
          UNRECOGNIZED -> {}
    }
  }

  private void addEvent(Kind kind, String member, long time, String predicate) {
    entries.add(TimelineEntry.event(kind, member, time, member + " " + predicate + "."));
  }

  private void addDowntime(
      Kind kind, String member, long time, List<HistoryEvent> later, String predicate) {
    entries.add(
        until(
            TimelineEntry.event(kind, member, time, member + " " + predicate + "."),
            later,
            _ -> false));
  }

  private void addChange(Kind kind, String member, long time, String summary) {
    changes.merge(
        summary,
        TimelineEntry.event(kind, member, time, summary),
        BinaryOperator.minBy(Comparator.comparing(TimelineEntry::start)));
  }

  private void addLeaderless(String member, long time, List<HistoryEvent> later, long minMillis) {
    TimelineEntry entry =
        until(
            TimelineEntry.event(Kind.NO_LEADER, member, time, member + " had no leader."),
            later,
            end -> end.getKind() == HistoryEvent.Kind.LEADER_ELECTED);
    if (Objects.requireNonNullElse(entry.end(), history.to()).toEpochMilli() - time >= minMillis) {
      episodes.add("", 0, entry);
    }
  }

  /// Lets an entry last until the event that ends it, or until the member stops. Its next start
  /// reports again what still holds.
  private static TimelineEntry until(
      TimelineEntry entry, List<HistoryEvent> later, Predicate<HistoryEvent> ends) {
    return entry.during(
        entry.start(),
        later.stream()
            .filter(ends.or(event -> INTERRUPTIONS.contains(event.getKind())))
            .findFirst()
            .map(event -> Instant.ofEpochMilli(event.getTimeMillis()))
            .orElse(null));
  }
}

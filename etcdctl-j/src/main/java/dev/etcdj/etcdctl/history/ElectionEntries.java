package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/// Finds the changes of leader, and looks for each one's cause in what happened to the old leader.
final class ElectionEntries {
  /// Covers an election, and the second that each member may take to record its part.
  private static final Duration MARGIN = Duration.ofSeconds(5);

  /// What can cost a leader its role, the most certain cause first.
  private static final List<Map.Entry<Kind, String>> CAUSES =
      List.of(
          Map.entry(Kind.CRASH, "was killed or crashed"),
          Map.entry(Kind.STOP, "was shut down"),
          Map.entry(Kind.MEMBERSHIP, "was removed"),
          Map.entry(Kind.PAUSE, "was paused"),
          Map.entry(Kind.UNREACHABLE, "became unreachable: it was stopped, killed or cut off"),
          Map.entry(Kind.GC, "was slowed down by garbage collection"),
          Map.entry(Kind.SLOW_DISK, "had a slow disk"));

  private static final Map<String, String> PLANNED_TRANSFERS =
      Map.of(
          "request",
          "on request",
          "shutdown",
          "to shut down",
          "priority",
          "to a member of higher priority");
  private static final Map<String, String> FORCED_TRANSFERS =
      Map.of(
          "disk",
          "because its disk was slow or full",
          "corruption",
          "because its data was corrupt");

  /// @param text what happened to the old leader
  private record Cause(Kind kind, String text) {}

  private ElectionEntries() {}

  /// @param others all other entries
  static List<TimelineEntry> of(ClusterHistory history, List<TimelineEntry> others) {
    Map<Long, HistoryEvent> firstByTerm = new TreeMap<>();
    history.members().stream()
        .flatMap(member -> member.events().stream())
        .filter(
            event ->
                event.getKind() == HistoryEvent.Kind.LEADER_ELECTED
                    && event.getPreviousLeader() != 0)
        .sorted(Comparator.comparingLong(HistoryEvent::getTimeMillis))
        .forEach(event -> firstByTerm.putIfAbsent(event.getNumber(), event));
    return firstByTerm.values().stream()
        .map(election -> explain(election, history, others))
        .toList();
  }

  private static TimelineEntry explain(
      HistoryEvent election, ClusterHistory history, List<TimelineEntry> others) {
    String old = history.name(election.getPreviousLeader());
    Cause cause =
        transferReason(election, history)
            .map(ElectionEntries::transfer)
            .or(() -> transferSeenBySuccessor(election, history))
            .orElseGet(() -> failure(old, Instant.ofEpochMilli(election.getTimeMillis()), others));
    return TimelineEntry.event(
        cause.kind(),
        old,
        election.getTimeMillis(),
        "%s was elected in term %d, after the leader %s %s."
            .formatted(
                history.name(election.getMember()), election.getNumber(), old, cause.text()));
  }

  private static Cause transfer(String reason) {
    String planned = PLANNED_TRANSFERS.get(reason);
    return planned != null
        ? new Cause(Kind.LEADER_TRANSFER, "handed over " + planned)
        : new Cause(
            Kind.ELECTION,
            "handed over " + FORCED_TRANSFERS.getOrDefault(reason, "(" + reason + ")"));
  }

  /// Only the old leader knows why it transferred leadership. Its history is missing if it was
  /// removed, is down, or runs etcd. If its history is there without the transfer, it has crashed
  /// before it could record it, and the crash is the better explanation.
  private static Optional<Cause> transferSeenBySuccessor(
      HistoryEvent election, ClusterHistory history) {
    if (history.members().stream().anyMatch(one -> one.id() == election.getPreviousLeader())) {
      return Optional.empty();
    }
    return history.members().stream()
        .flatMap(member -> member.events().stream())
        .filter(event -> event.getByTransfer() && event.getNumber() == election.getNumber())
        .findAny()
        .map(_ -> new Cause(Kind.LEADER_TRANSFER, "handed over"));
  }

  private static Optional<String> transferReason(HistoryEvent election, ClusterHistory history) {
    ToLongFunction<HistoryEvent> distance =
        event -> Math.abs(event.getTimeMillis() - election.getTimeMillis());
    return history.members().stream()
        .filter(member -> member.id() == election.getPreviousLeader())
        .flatMap(member -> member.events().stream())
        .filter(
            event ->
                event.getKind() == HistoryEvent.Kind.LEADER_TRANSFERRED
                    && distance.applyAsLong(event) <= MARGIN.toMillis())
        .min(Comparator.comparingLong(distance))
        .map(event -> SafeText.of(event.getDetail()));
  }

  private static Cause failure(String leader, Instant time, List<TimelineEntry> others) {
    Set<Kind> seen =
        others.stream()
            .filter(entry -> entry.kind() != Kind.MEMBERSHIP || isRemoval(entry))
            .filter(entry -> entry.member().equals(leader) && entry.isNear(time, MARGIN))
            .map(TimelineEntry::kind)
            .collect(Collectors.toSet());
    return new Cause(
        Kind.ELECTION,
        CAUSES.stream()
            .filter(cause -> seen.contains(cause.getKey()))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse("lost its role for a cause that no history shows"));
  }

  private static boolean isRemoval(TimelineEntry change) {
    return change.summary().endsWith(EventEntries.REMOVED);
  }
}

package dev.etcdj.etcdctl.history;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.etcdctl.top.RequestRanking;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The histories of a cluster's members.
///
/// @param members those that sent one
/// @param names of all members that the histories mention, by ID
/// @param notes which members sent none, and what the histories lack
public record ClusterHistory(
    Instant from,
    Instant to,
    List<MemberHistory> members,
    Map<Long, String> names,
    List<String> notes) {
  /// How far `doctor` looks back by default.
  public static final Duration SINCE = Duration.ofHours(1);

  private static final Set<HistoryEvent.Kind> NAMING =
      Set.of(
          HistoryEvent.Kind.LEADER_ELECTED,
          HistoryEvent.Kind.PEER_CONNECTED,
          HistoryEvent.Kind.PEER_LOST,
          HistoryEvent.Kind.MEMBER_REMOVED);

  private record Received(HistoryResponse response, Instant time) {}

  /// Asks all members. A member that does not respond is a note, not an error.
  public static ClusterHistory read(ClusterInspector cluster, Duration since) {
    List<MemberInspector> asked;
    try {
      asked = cluster.members();
    } catch (EtcdException e) {
      asked = cluster.endpoints();
    }
    Instant from = Instant.now().minus(since);
    List<Reply<Received>> replies =
        ClusterInspector.ask(asked, member -> new Received(member.history(), Instant.now()));
    List<String> notes = new ArrayList<>(Reply.missing("history", replies));
    List<MemberHistory> members = new ArrayList<>();
    for (Reply<Received> reply : replies) {
      if (reply.isOk()) {
        HistoryResponse response = reply.get().response;
        MemberHistory member =
            MemberHistory.of(reply.member().name(), response, reply.get().time, from);
        members.add(member);
        notes.addAll(gaps(member, response.getFileError()));
      }
    }
    return new ClusterHistory(from, from.plus(since), members, names(members), notes);
  }

  /// Returns the history of a cluster none of whose members could be asked.
  public static ClusterHistory none(Duration since) {
    Instant now = Instant.now();
    return new ClusterHistory(now.minus(since), now, List.of(), Map.of(), List.of());
  }

  static Map<Long, String> names(List<MemberHistory> members) {
    Map<Long, String> names = new HashMap<>();
    members.stream()
        .flatMap(member -> member.events().stream())
        .filter(event -> NAMING.contains(event.getKind()) && !event.getDetail().isEmpty())
        .forEach(event -> names.put(event.getMember(), SafeText.of(event.getDetail())));
    members.forEach(member -> names.put(member.id(), member.name()));
    return names;
  }

  private static List<String> gaps(MemberHistory member, String fileError) {
    List<String> notes = new ArrayList<>();
    if (!fileError.isEmpty()) {
      notes.add(
          "A restart of %s would lose a part of its history: %s."
              .formatted(member.name(), SafeText.of(fileError)));
    }
    int dropped =
        member.periods().stream()
            .filter(period -> period.getEndMillis() >= member.fromMillis())
            .mapToInt(HistoryPeriod::getDroppedEvents)
            .sum();
    if (dropped > 0) {
      notes.add("The history of %s had no room for %d events.".formatted(member.name(), dropped));
    }
    return notes;
  }

  /// Returns a member's name, or its ID if no history has the name.
  String name(long id) {
    return names.getOrDefault(id, Long.toHexString(id));
  }

  /// Returns the time of the oldest record of any member, or `to` if there is none.
  Instant oldest() {
    return members.stream()
        .flatMap(member -> member.periods().stream())
        .map(period -> Instant.ofEpochMilli(period.getStartMillis()))
        .min(Comparator.naturalOrder())
        .orElse(to);
  }

  /// Returns the ranking of the minute that contains `at`, summed over the members.
  ///
  /// @throws Failure if no member has recorded it
  public Report top(Instant at, Rankings.By by, Order order, int limit) {
    if (by == Rankings.By.WATCHER || by == Rankings.By.LEASE) {
      throw new Failure(Failure.BAD_ARGS, "--at needs --by client, user, prefix or key");
    }
    List<String> missing = new ArrayList<>(notes);
    Map<String, TopResponse> responses = new LinkedHashMap<>();
    for (MemberHistory member : members) {
      member
          .rankedAt(at.toEpochMilli())
          .ifPresentOrElse(
              period ->
                  responses.put(
                      member.name(), MemberHistory.top(period, Group.valueOf(by.name()), order)),
              () ->
                  missing.add(
                      "%s has no ranking for %s."
                          .formatted(member.name(), HistoryTimes.format(at))));
    }
    if (responses.isEmpty()) {
      if (!members.isEmpty()) {
        missing.add(
            "The history begins at %s, and ends up to 10 s ago."
                .formatted(HistoryTimes.format(oldest())));
      }
      throw new Failure(Failure.ERROR, String.join(" ", missing));
    }
    return new PastRanking(at, RequestRanking.merge(by, order, limit, responses, missing));
  }

  /// As [#top], but a minute that no member has recorded gives an empty ranking with a note.
  public Report topOrEmpty(Instant at, Rankings.By by, Order order, int limit) {
    return members.stream().anyMatch(member -> member.rankedAt(at.toEpochMilli()).isPresent())
        ? top(at, by, order, limit)
        : new PastRanking(
            at,
            RequestRanking.merge(
                by, order, limit, Map.of(), List.of("No member has recorded that minute.")));
  }

  private record PastRanking(Instant at, RequestRanking ranking) implements Report {
    @Override
    public JsonObject json() {
      JsonObject json = ranking.json();
      json.addProperty("at", HistoryTimes.format(at));
      return json;
    }

    @Override
    public Columns table() {
      return ranking.table();
    }

    @Override
    public List<String> lines() {
      return ranking.lines(Units.seconds(ranking.seconds()) + " around " + HistoryTimes.format(at));
    }

    @Override
    public List<String> notes() {
      return ranking.notes();
    }
  }
}

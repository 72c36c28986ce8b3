package dev.etcdj.etcdctl.history;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// What happened in a cluster, in order.
///
/// @param commands turns arguments of `etcdctl-j` into a command that reaches this cluster
public record Timeline(
    ClusterHistory history, List<TimelineEntry> entries, UnaryOperator<String> commands)
    implements Report {
  /// The text has this many entries at most: the first and the last. JSON has all.
  private static final int MAX_PRINTED = 60;

  /// How long a peer may take to notice that a member has gone or is back.
  private static final Duration PEER_DELAY = Duration.ofSeconds(15);

  private static final Set<Kind> ABSENCES =
      Set.of(Kind.STOP, Kind.CRASH, Kind.PAUSE, Kind.MEMBERSHIP);

  /// States whose start and end the members record as events, to the second. Their findings get no
  /// entries of their own, so a sample that falls into a planned restart shows no trouble.
  private static final Set<Kind> TIMED_BY_EVENTS =
      Set.of(Kind.NO_LEADER, Kind.UNREACHABLE, Kind.ALARM);

  /// Merges the members' events with what `doctor`'s rules have found in their samples.
  public static Timeline of(
      ClusterHistory history, List<TimelineEntry> findings, UnaryOperator<String> commands) {
    List<TimelineEntry> events = EventEntries.of(history);
    List<TimelineEntry> all = new ArrayList<>();
    events.forEach(event -> all.add(event.withFindings(findingsOf(event, findings))));
    findings.stream()
        .filter(
            finding ->
                !TIMED_BY_EVENTS.contains(finding.kind()) && !isRollingRestart(finding, events))
        .forEach(all::add);
    all.addAll(LossEntries.of(history));
    all.addAll(ElectionEntries.of(history, all));
    return new Timeline(
        history,
        all.stream()
            .filter(entry -> entry.end() == null || !entry.end().isBefore(history.from()))
            .filter(entry -> entry.kind() != Kind.UNREACHABLE || !isExplained(entry, all))
            .sorted(Comparator.comparing(TimelineEntry::start).thenComparing(TimelineEntry::kind))
            .toList(),
        commands);
  }

  private static List<String> findingsOf(TimelineEntry event, List<TimelineEntry> findings) {
    Kind kind =
        event.kind() == Kind.CRASH || event.kind() == Kind.PAUSE ? Kind.UNREACHABLE : event.kind();
    return findings.stream()
        .filter(
            finding ->
                finding.kind() == kind && TIMED_BY_EVENTS.contains(kind) && finding.overlaps(event))
        .filter(
            finding ->
                finding.member().isEmpty()
                    ? kind == event.kind()
                    : finding.member().equals(event.member()))
        .flatMap(finding -> finding.findings().stream())
        .distinct()
        .toList();
  }

  /// Each leader that is shut down hands over, so a fast rolling restart has several elections.
  private static boolean isRollingRestart(TimelineEntry finding, List<TimelineEntry> events) {
    return finding.kind() == Kind.ELECTION
        && finding.member().isEmpty()
        && events.stream()
            .anyMatch(
                event -> event.kind() == Kind.STOP && finding.isNear(event.start(), PEER_DELAY));
  }

  /// Whether the unreachable member is known to have been away from the start to the end.
  private static boolean isExplained(TimelineEntry unreachable, List<TimelineEntry> all) {
    Predicate<Instant> wasAway =
        time ->
            all.stream()
                .anyMatch(
                    other ->
                        ABSENCES.contains(other.kind())
                            && other.member().equals(unreachable.member())
                            && other.isNear(time, PEER_DELAY));
    Instant end = unreachable.end();
    return end != null && wasAway.test(unreachable.start()) && wasAway.test(end);
  }

  @Override
  public List<String> notes() {
    return history.notes();
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("from", HistoryTimes.format(from()));
    json.addProperty("to", HistoryTimes.format(history.to()));
    json.add("members", Report.array(members()));
    json.add("entries", Report.array(entries, this::json));
    json.add("notes", Report.array(notes()));
    return json;
  }

  private JsonObject json(TimelineEntry entry) {
    JsonObject json = new JsonObject();
    json.addProperty("kind", entry.kind().word());
    json.add("findings", Report.array(entry.findings()));
    json.addProperty("trouble", entry.kind().isTrouble());
    json.addProperty("member", entry.member());
    json.addProperty("start", HistoryTimes.format(entry.start()));
    if (entry.end() != null) {
      json.addProperty("end", HistoryTimes.format(entry.end()));
    }
    json.addProperty("over", entry.end() != null);
    json.addProperty("summary", entry.summary());
    json.add("evidence", Report.array(entry.evidence()));
    json.addProperty("next", next(entry));
    return json;
  }

  /// Returns the trouble, in the columns of `doctor`.
  @Override
  public Columns table() {
    return new Columns(
        "lll",
        List.of("SEVERITY", "FINDING", "NEXT"),
        trouble().stream().map(entry -> List.of("history", headline(entry), next(entry))).toList());
  }

  @Override
  public List<String> lines() {
    if (history.members().isEmpty()) {
      return List.of();
    }
    List<String> lines =
        new ArrayList<>(
            List.of(
                "The history of %s since %s %s."
                    .formatted(
                        String.join(", ", members()),
                        local(from(), "yyyy-MM-dd HH:mm:ss xxx"),
                        verdict())));
    List<TimelineEntry> compactions =
        entries.stream().filter(entry -> entry.kind() == Kind.COMPACTION).toList();
    List<TimelineEntry> shown =
        entries.stream()
            .filter(entry -> entry.kind() != Kind.COMPACTION || entry.equals(compactions.getLast()))
            .toList();
    for (int i = 0; i < shown.size(); i++) {
      TimelineEntry entry = shown.get(i);
      if (i < MAX_PRINTED / 2 || i >= shown.size() - MAX_PRINTED / 2) {
        boolean standsForMore = entry.kind() == Kind.COMPACTION && compactions.size() > 1;
        lines.add(
            (entry.kind().isTrouble() ? "! " : "  ")
                + headline(entry)
                + (standsForMore ? " Earlier compactions are not listed." : ""));
        entry.evidence().forEach(sentence -> lines.add(" ".repeat(12) + sentence));
        if (!entry.next().isEmpty()) {
          lines.add(
              " ".repeat(12)
                  + (entry.kind() == Kind.KEYS_LOST ? "Undo: " : "More: ")
                  + next(entry));
        }
      } else if (i == MAX_PRINTED / 2) {
        lines.add("  (%d more entries; -w json has all)".formatted(shown.size() - MAX_PRINTED));
      }
    }
    return lines;
  }

  private String verdict() {
    if (trouble().isEmpty()) {
      return "shows no trouble";
    }
    return trouble().stream().allMatch(entry -> entry.end() != null)
        ? "shows trouble (!) that is over"
        : "shows trouble (!), some of which is not over";
  }

  private static String headline(TimelineEntry entry) {
    String line = local(entry.start(), "HH:mm:ss") + "  " + entry.summary();
    Instant end = entry.end();
    if (end == null) {
      return line + " Not over.";
    }
    return end.equals(entry.start()) ? line : line + " Over at " + local(end, "HH:mm:ss") + ".";
  }

  private static String local(Instant time, String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.ROOT)
        .format(time.atZone(ZoneId.systemDefault()));
  }

  /// Nothing is known about the time before the oldest record.
  private Instant from() {
    return Collections.max(List.of(history.from(), history.oldest()));
  }

  private List<String> members() {
    return history.members().stream().map(MemberHistory::name).toList();
  }

  private List<TimelineEntry> trouble() {
    return entries.stream().filter(entry -> entry.kind().isTrouble()).toList();
  }

  private String next(TimelineEntry entry) {
    String command = entry.next().isEmpty() ? "" : commands.apply(entry.next());
    // `undo` takes the same connection flags.
    return entry.kind() == Kind.KEYS_LOST
        ? command.replaceFirst("(^| )etcdctl-j ", "$1etcdutl-j undo ")
        : command;
  }
}

package dev.etcdj.etcdctl.output;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.Health;
import dev.etcdj.etcdctl.top.ClusterActivity.Latency;
import dev.etcdj.etcdctl.top.ClusterActivity.MemberActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.Stage;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A view of `top` for people: what matters most stands above and at the left, as a small window
/// shows no more.
public final class ActivityText {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

  /// What stands where nothing is known.
  private static final String UNKNOWN = "-";

  private ActivityText() {}

  /// The view as lines.
  ///
  /// @param width in characters; columns that do not fit are left out
  public static List<String> lines(ClusterActivity activity, int width) {
    List<String> lines = new ArrayList<>();
    lines.add(head(activity));
    activity.members().stream()
        .filter(member -> !member.problem().isEmpty())
        .forEach(member -> lines.add(member.name() + ": " + member.problem()));
    for (Rows rows : tables(activity)) {
      lines.add("");
      lines.addAll(columns(rows, width));
    }
    return lines;
  }

  private static String head(ClusterActivity activity) {
    String leader =
        activity.members().stream()
            .filter(member -> member.reading().member().id() == activity.leader())
            .map(MemberActivity::name)
            .findFirst()
            .orElse("unknown");
    return "%s  members %d  leader %s  term %s  revision %d"
        .formatted(
            TIME.format(activity.time()),
            activity.members().size(),
            leader,
            Long.toUnsignedString(activity.term()),
            activity.revision());
  }

  /// The same in tables: members, latencies, requests and prefixes.
  static List<Rows> tables(ClusterActivity activity) {
    return Stream.of(members(activity), latencies(activity), requests(activity), prefixes(activity))
        .filter(rows -> !rows.cells().isEmpty())
        .toList();
  }

  private static Rows members(ClusterActivity activity) {
    return new Rows(
        List.of(
            "MEMBER",
            "ROLE",
            "HEALTH",
            "LAG",
            "TERM",
            "APPLIED",
            "DB SIZE",
            "IN USE",
            "WATCHERS",
            "STREAMS",
            "ENDPOINT",
            "ID"),
        activity.members().stream().map(member -> member(member, activity.leader())).toList());
  }

  private static List<String> member(MemberActivity member, long leader) {
    StatusResponse status = member.reading().status();
    long id = member.reading().member().id();
    return List.of(
        member.name(),
        role(member, leader),
        member.health().name().toLowerCase(Locale.ROOT),
        known(member.lag()),
        status == null ? UNKNOWN : Long.toUnsignedString(status.position().raftTerm()),
        status == null ? UNKNOWN : Long.toUnsignedString(status.position().appliedIndex()),
        status == null ? UNKNOWN : ByteSizes.format(status.size().db()),
        status == null ? UNKNOWN : ByteSizes.format(status.size().dbInUse()),
        known(member.watchers()),
        known(member.streams()),
        member.health() == Health.UNSTARTED ? UNKNOWN : SafeText.of(member.reading().endpoint()),
        Long.toHexString(id));
  }

  private static String role(MemberActivity member, long leader) {
    if (member.reading().member().isLearner()) {
      return member.reading().isReplica() ? "replica" : "learner";
    }
    if (member.reading().member().id() == leader) {
      return "leader";
    }
    return member.reading().status() == null ? UNKNOWN : "follower";
  }

  private static String known(@Nullable Long number) {
    return number == null ? UNKNOWN : Long.toString(number);
  }

  private static Rows latencies(ClusterActivity activity) {
    List<Stage> stages =
        Stream.of(Stage.values())
            .filter(
                stage ->
                    activity.members().stream()
                        .anyMatch(member -> member.latencies().containsKey(stage)))
            .toList();
    if (stages.isEmpty()) {
      return new Rows(List.of(), List.of());
    }
    return new Rows(
        Stream.concat(
                Stream.of("P50/P99"), stages.stream().map(stage -> stage.name().replace('_', ' ')))
            .toList(),
        activity.members().stream()
            .map(
                member ->
                    Stream.concat(
                            Stream.of(member.name()),
                            stages.stream().map(stage -> latency(member.latencies().get(stage))))
                        .toList())
            .toList());
  }

  private static String latency(@Nullable Latency latency) {
    return latency == null
        ? UNKNOWN
        : Units.seconds(latency.median()) + "/" + Units.seconds(latency.p99());
  }

  private static Rows requests(ClusterActivity activity) {
    Map<String, Double> totals = new TreeMap<>();
    activity
        .members()
        .forEach(
            member ->
                member.requests().forEach((kind, rate) -> totals.merge(kind, rate, Double::sum)));
    return new Rows(
        Stream.concat(
                Stream.of("REQUESTS/S", "ALL"),
                activity.members().stream().map(MemberActivity::name))
            .toList(),
        totals.entrySet().stream()
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .map(
                kind ->
                    Stream.concat(
                            Stream.of(kind.getKey(), Units.rate(kind.getValue())),
                            activity.members().stream()
                                .map(
                                    member ->
                                        Units.rate(
                                            member.requests().getOrDefault(kind.getKey(), 0.0))))
                        .toList())
            .toList());
  }

  /// Quoted, since a key may hold what a terminal takes for a command.
  private static Rows prefixes(ClusterActivity activity) {
    return new Rows(
        List.of("PREFIX", "WRITES/S"),
        activity.hottest().stream()
            .map(hot -> List.of(GoText.quote(hot.prefix()), Units.rate(hot.writesPerSecond())))
            .toList());
  }

  /// The first column at the left, all others at the right.
  private static List<String> columns(Rows rows, int width) {
    String alignment = "l" + "r".repeat(rows.titles().size() - 1);
    return new Columns(alignment, rows.titles(), rows.cells()).linesWithin(width);
  }
}

package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.history.ClusterHistory;
import dev.etcdj.etcdctl.history.Episodes;
import dev.etcdj.etcdctl.history.HistoryTimes;
import dev.etcdj.etcdctl.history.Timeline;
import dev.etcdj.etcdctl.history.TimelineEntry;
import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.RequestRanking;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.text.SafeText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Runs the rules of [Doctor] over the members' histories, at the time of each sample.
public final class PastFindings {
  private static final Set<Kind> CAUSED_BY_LOAD =
      Set.of(Kind.GC, Kind.OVERLOAD, Kind.SLOW_REQUESTS, Kind.ERRORS);

  private PastFindings() {}

  /// Returns the findings and the events of the history, in order.
  public static Timeline timeline(ClusterHistory history, UnaryOperator<String> commands) {
    List<NavigableMap<Long, MemberCheckup>> members =
        history.members().stream().map(RecordedCheckups::of).toList();
    NavigableSet<Long> times = new TreeSet<>();
    members.forEach(checkups -> times.addAll(checkups.keySet()));
    NextSteps unused = new NextSteps(CommandLines.of(Map.of(), Map.of()), List.of(), false);
    Episodes episodes = new Episodes();
    for (long time : times.tailSet(history.from().toEpochMilli(), false)) {
      List<MemberCheckup> checkups =
          members.stream().flatMap(member -> at(time, member).stream()).toList();
      for (Finding finding : Doctor.findings(checkups, Instant.ofEpochMilli(time), unused)) {
        Kind kind = kindInHistory(finding.kind());
        if (kind != null) {
          TimelineEntry entry = entry(kind, finding, observer(finding, checkups));
          add(
              finding,
              entry.notOverIf(time == times.last() && !hasRestarted(history, finding, time)),
              episodes);
        }
      }
    }
    return Timeline.of(history, episodes.entries(), commands);
  }

  /// Returns null for a finding that describes a setting, or that only a member without a history
  /// can have.
  private static @Nullable Kind kindInHistory(Finding.Kind finding) {
    return switch (finding) {
      case DIFFERENT_CLUSTERS, CLIENT_URL, SETTINGS, CLOCKS, OPEN_PEER_PORT, SLOW_WATCHERS -> null;
      case SECOND_CLUSTER -> Kind.SECOND_CLUSTER;
      case NO_LEADER, CUT_OFF -> Kind.NO_LEADER;
      case NOSPACE, CORRUPT -> Kind.ALARM;
      case MEMBER_DOWN, PEER_DOWN, BROKEN_LINK -> Kind.UNREACHABLE;
      case NEVER_STARTED -> Kind.MEMBERSHIP;
      case STALLED_WAL, SLOW_WAL, SLOW_STORE -> Kind.SLOW_DISK;
      case NO_COMMITS, LAGGING, SLOW_LINK -> Kind.REPLICATION;
      case ELECTIONS, LEADER_TRANSFER -> Kind.ELECTION;
      case DISK_FULL, STORE_QUOTA, INDEX_MEMORY, NO_COMPACTION, FRAGMENTATION -> Kind.SPACE;
      case GROWTH -> Kind.GROWTH;
      case PREFIX_NEARLY_FULL, PREFIX_REFUSES, QUOTA_FILE -> Kind.PREFIX_QUOTA;
      case REPEATED_LISTS -> Kind.REPEATED_LISTS;
      case HOT_KEY, FREQUENT_WRITES -> Kind.HOT_KEY;
      case GC_PAUSES -> Kind.GC;
      case DOMINANT_CLIENT -> Kind.DOMINANT_CLIENT;
      case REFUSED_REQUESTS, REFUSED_CONNECTIONS -> Kind.OVERLOAD;
      case SLOW_REQUESTS -> Kind.SLOW_REQUESTS;
      case BACKUP_STALE, BACKUP_REFUSED, BACKUP_DAMAGED -> Kind.BACKUP;
      case CERTIFICATE -> Kind.CERTIFICATE;
      case STALLED_WATCHER -> Kind.STALLED_WATCHER;
      case FAILED_REQUESTS, TIMEOUTS -> Kind.ERRORS;
      case REFUSED_LOGINS, PERMISSION_DENIED, REFUSED_CERTIFICATES -> Kind.DENIED;
      case AUDIT_DROPPED -> Kind.AUDIT;
    };
  }

  /// Returns the member's latest checkup, unless the member has stopped recording since.
  private static Optional<MemberCheckup> at(long time, NavigableMap<Long, MemberCheckup> checkups) {
    Map.Entry<Long, MemberCheckup> latest = checkups.floorEntry(time);
    if (latest == null || time - latest.getKey() > Episodes.GAP.toMillis()) {
      return Optional.empty();
    }
    Map.Entry<Long, MemberCheckup> following = checkups.higherEntry(time);
    boolean hasStopped =
        time > latest.getKey()
            && following != null
            && following.getValue().first().endMillis() > latest.getKey();
    return hasStopped ? Optional.empty() : Optional.of(latest.getValue());
  }

  private static boolean hasRestarted(ClusterHistory history, Finding finding, long since) {
    return history.members().stream()
        .filter(member -> member.name().equals(finding.member()))
        .flatMap(member -> member.events().stream())
        .anyMatch(
            event -> event.getKind() == HistoryEvent.Kind.STARTED && event.getTimeMillis() > since);
  }

  /// Returns the checkup that dates a finding: that of its member, or else the newest.
  private static MemberCheckup observer(Finding finding, List<MemberCheckup> checkups) {
    return Collections.max(
        checkups,
        Comparator.comparing((MemberCheckup one) -> one.name().equals(finding.member()))
            .thenComparingLong(one -> one.last().endMillis()));
  }

  /// Members name one growing prefix more or less exactly, so its episode takes the longest name.
  private static void add(Finding finding, TimelineEntry entry, Episodes episodes) {
    if (entry.kind() == Kind.GROWTH) {
      episodes.add("", finding.subject().length(), entry);
    } else {
      episodes.add(
          List.of(finding.kind(), finding.subject()),
          finding.severity() == Finding.Severity.CRITICAL ? 1 : 0,
          entry);
    }
  }

  private static TimelineEntry entry(Kind kind, Finding finding, MemberCheckup observer) {
    List<String> evidence = new ArrayList<>(finding.evidence());
    evidence.replaceAll(
        sentence -> sentence.replace("the last minute", "a minute").replace("the last ", ""));
    if (CAUSED_BY_LOAD.contains(kind)) {
      busiestClient(observer).ifPresent(evidence::add);
    }
    long end = observer.last().endMillis();
    return new TimelineEntry(
        kind,
        finding.member(),
        Instant.ofEpochMilli(observer.first().endMillis()),
        Instant.ofEpochMilli(end),
        finding.summary(),
        evidence,
        more(kind, end),
        List.of(finding.kind().word()));
  }

  private static Optional<String> busiestClient(MemberCheckup member) {
    TopResponse top = member.get(Detail.CLIENTS_BY_BYTES);
    return top.getEntriesList().stream()
        .findFirst()
        .map(
            first ->
                "The busiest client was %s, with %s of the bytes: %s"
                    .formatted(
                        SafeText.of(first.getName()),
                        Units.percent(
                            RequestRanking.rate(first, top, Order.BYTES),
                            RequestRanking.rate(top.getTotal(), top, Order.BYTES)),
                        SafeText.of(first.getExample())));
  }

  /// The finding's own command, such as a compaction, could do harm once the trouble is over.
  private static String more(Kind kind, long endMillis) {
    return switch (kind) {
      case GC, OVERLOAD, SLOW_REQUESTS, ERRORS, REPEATED_LISTS, DOMINANT_CLIENT ->
          HistoryTimes.topBefore(endMillis, "client --sort bytes");
      case GROWTH, PREFIX_QUOTA, SPACE -> HistoryTimes.topBefore(endMillis, "prefix --sort bytes");
      case HOT_KEY -> HistoryTimes.topBefore(endMillis, "key");
      case DENIED -> HistoryTimes.topBefore(endMillis, "client");
      case BACKUP -> "backup status";
      default -> "";
    };
  }
}

package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.du.UsageReport;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds alarms, quotas that are nearly used up, and history that nobody compacts. All members hold
/// the same data, so each problem is reported once, for the member where it is worst.
final class SpaceRules {
  private static final Pattern ALARM = Pattern.compile("(?:memberID:(\\d+)\\s+)?alarm:(\\w+)");

  private static final double NEARLY_FULL = 0.8;
  private static final double FULL = 0.95;

  /// Growth during a checkup may be a burst, so it is extrapolated further only for a fuller store.
  private static final double HALF_FULL_HORIZON_SECONDS = 600;

  private static final double MIN_EXTRAPOLATED_SHARE = 0.1;
  private static final double HORIZON_SECONDS = 120;

  /// A checkup of five minutes looks four hours ahead, as `etcdExcessiveDatabaseGrowth` does.
  private static final double HORIZON_WINDOWS = 48;

  private static final double MAX_HORIZON_SECONDS = 4 * 3600;

  /// As the alert `etcdDatabaseHighFragmentationRatio`.
  private static final long MIN_FRAGMENTED_BYTES = 100 << 20;

  /// A full store is worth compacting or defragmenting for this share of its size.
  private static final double WORTH_FREEING = 0.1;

  private static final String COMPACTED = "etcd_debugging_mvcc_compact_revision";
  private static final String KEYS = "etcd_debugging_mvcc_keys_total";
  private static final String UNKNOWN_RETENTION =
      "Whether the leader has --auto-compaction-retention is not known.";

  /// Periodic compaction runs at least hourly, and Kubernetes compacts every five minutes.
  private static final double COMPACTION_OVERDUE_SECONDS = 2 * 3600;

  private static final long MANY_REVISIONS = 10_000;
  private static final long LARGE_STORE_BYTES = 64_000_000;

  private final NextSteps next;

  SpaceRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> all, Instant now) {
    List<MemberCheckup> members = all.stream().filter(MemberCheckup::hasStatus).toList();
    List<Finding> findings = new ArrayList<>(alarms(members, all));
    members.forEach(member -> shortage(member).ifPresent(findings::add));
    quota(members).ifPresent(findings::add);
    index(members).ifPresent(findings::add);
    fragmentation(members).ifPresent(findings::add);
    noCompaction(members, now).ifPresent(findings::add);
    return findings;
  }

  /// Returns a member to ask for its usage by prefix, if a finding would use that.
  Optional<MemberCheckup> needingUsage(List<MemberCheckup> members, Instant now) {
    boolean needed =
        check(members, now).stream().anyMatch(finding -> finding.check() != Check.FRAGMENTATION);
    return members.stream().filter(member -> needed && member.has(Detail.DESCRIPTION)).findFirst();
  }

  private List<Finding> alarms(List<MemberCheckup> members, List<MemberCheckup> all) {
    Map<String, List<String>> raisedBy = new LinkedHashMap<>();
    members.stream()
        .flatMap(member -> member.status().errors().stream())
        .distinct()
        .map(ALARM::matcher)
        .filter(Matcher::find)
        .forEach(
            alarm ->
                raisedBy
                    .computeIfAbsent(alarm.group(2), _ -> new ArrayList<>())
                    .add(alarm.group(1) == null ? "the cluster" : name(alarm.group(1), all)));
    List<Finding> findings = new ArrayList<>();
    raisedBy.forEach((type, names) -> findings.add(alarm(type, String.join(", ", names), members)));
    return findings;
  }

  private static String name(String decimalId, List<MemberCheckup> members) {
    return members.stream()
        .filter(member -> Long.toUnsignedString(member.member().id()).equals(decimalId))
        .map(MemberCheckup::name)
        .findFirst()
        .orElse("member " + decimalId);
  }

  private Finding alarm(String type, String names, List<MemberCheckup> members) {
    String raised = "The alarm was raised for " + names + ".";
    if (!type.equals("NOSPACE")) {
      return new Finding(
          Severity.CRITICAL,
          Kind.CORRUPT,
          "",
          "The %s alarm is active, so the cluster refuses requests.".formatted(type),
          List.of(raised),
          next.on(
              members.stream().filter(one -> !one.isLearner() || members.size() == 1).toList(),
              "endpoint hashkv",
              "refetch the member that differs, see \"Repairing a member\""
                  + next.thenRun("alarm disarm")));
    }
    MemberCheckup fullest = Collections.max(members, Comparator.comparingDouble(SpaceRules::share));
    String state =
        "It stays until you have freed space and disarmed it; run doctor after each step.";
    Optional<String> step;
    if (quotaBytes(fullest) == 0) {
      state = "The quota is not known, so neither is whether there is space.";
      step = Optional.of(compaction(fullest, members, next.thenRun("alarm disarm")));
    } else if (share(fullest) >= FULL) {
      step = quota(members).map(Finding::next);
    } else {
      step =
          index(members)
              .filter(finding -> finding.severity() == Severity.CRITICAL)
              .map(Finding::next);
    }
    return new Finding(
        Severity.CRITICAL,
        Kind.NOSPACE,
        "",
        "The NOSPACE alarm is active, so the cluster accepts only reads and deletes.",
        List.of(
            raised,
            step.isPresent()
                ? state
                : "There is space on %s, but the alarm stays until it is disarmed."
                    .formatted(ConsensusRules.names(members))),
        step.orElse(next.change("alarm disarm", "")));
  }

  /// A full disk raises no alarm, because only its own member is affected.
  private static Optional<Finding> shortage(MemberCheckup member) {
    return Optional.of(member.get(Detail.DESCRIPTION).getShortage())
        .filter(shortage -> !shortage.isEmpty())
        .map(
            shortage ->
                new Finding(
                    Severity.CRITICAL,
                    Kind.DISK_FULL,
                    member.name(),
                    member.name() + " has run out of space, and refuses writes.",
                    List.of("It reports: " + SafeText.of(shortage) + "."),
                    "df -h  # on the machine of " + member.name() + "; free space on that disk"));
  }

  /// etcd counts the whole file against the quota; etcd-j counts only the pages in use.
  private static long counted(MemberCheckup member, StatusResponse status) {
    return member.isEtcdJ() ? status.size().dbInUse() : status.size().db();
  }

  /// Returns 0 if the quota is not known, and less if the member has none.
  static long quotaBytes(MemberCheckup member) {
    long reported = member.status().size().dbQuota();
    return reported != 0 ? reported : (long) member.metric("etcd_server_quota_backend_bytes");
  }

  private static double share(MemberCheckup member) {
    long quota = quotaBytes(member);
    return quota <= 0 ? 0 : (double) counted(member, member.status()) / quota;
  }

  private Optional<Finding> quota(List<MemberCheckup> members) {
    return members.stream()
        .max(Comparator.comparingDouble(SpaceRules::share))
        .flatMap(member -> quota(member, members));
  }

  private Optional<Finding> quota(MemberCheckup member, List<MemberCheckup> members) {
    StatusResponse.Size size = member.status().size();
    StatusResponse before = member.first().status();
    long quota = quotaBytes(member);
    double share = share(member);
    double growth =
        before == null ? 0 : (size.dbInUse() - before.size().dbInUse()) / member.seconds();
    double secondsLeft =
        growth > 0 ? Math.max(0, quota - size.dbInUse()) / growth : Double.POSITIVE_INFINITY;
    boolean imminent = share >= MIN_EXTRAPOLATED_SHARE && secondsLeft < HORIZON_SECONDS;
    boolean steady =
        member.isLong()
            && quota > 0
            && secondsLeft < Math.min(MAX_HORIZON_SECONDS, HORIZON_WINDOWS * member.seconds());
    boolean soon = imminent || steady || (share >= 0.5 && secondsLeft < HALF_FULL_HORIZON_SECONDS);
    if (share < NEARLY_FULL && !soon) {
      return Optional.empty();
    }
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "On %s it takes %s of the quota of %s."
            .formatted(
                member.name(),
                ByteSizes.format(counted(member, member.status())),
                ByteSizes.format(quota)));
    if (soon) {
      evidence.add(
          "It grew by %s a second during the last %s."
              .formatted(ByteSizes.format((long) growth), Units.seconds(member.seconds())));
    }
    UsageResponse usage = usage(members);
    Optional<PrefixUsage> largest = largest(usage);
    largest.ifPresent(prefix -> evidence.add(describe(prefix, usage.getTotal())));
    mostWritten(members).ifPresent(evidence::add);
    if (hasFreePages(member)) {
      evidence.add("Only %s of the file is in use.".formatted(ByteSizes.format(size.dbInUse())));
    } else if (!knowsUsage(members) && mayHaveHistory(member)) {
      evidence.add(
          "How much of it is history is not known. `etcdctl-j du` shows the size of the live keys.");
    }
    String deletion =
        next.du(
            largest.map(PrefixUsage::getPrefix).orElse(ByteString.EMPTY),
            "delete keys and run doctor again, or raise --quota-backend-bytes");
    return Optional.of(
        new Finding(
            Severity.criticalIf(share >= FULL || imminent),
            Kind.STORE_QUOTA,
            member.name(),
            "The store is at %s of its quota%s."
                .formatted(
                    Units.percent(share, 1),
                    soon ? ", and at this rate it is full in " + Units.seconds(secondsLeft) : ""),
            evidence,
            reclaim(member, members).orElse(deletion)));
  }

  /// Returns the command that frees space without deleting a key, if there is one.
  private Optional<String> reclaim(MemberCheckup member, List<MemberCheckup> members) {
    boolean canDefragment = hasFreePages(member) && share(member) >= NEARLY_FULL;
    boolean thatIsEnough = member.status().size().dbInUse() < NEARLY_FULL * quotaBytes(member);
    if (!(canDefragment && thatIsEnough) && compactionHelps(member, share(member), members)) {
      return Optional.of(compaction(member, members, ""));
    }
    return canDefragment
        ? Optional.of(defragmentation(members.stream().filter(SpaceRules::hasFreePages).toList()))
        : Optional.empty();
  }

  /// Whether free pages take much of the member's quota. A file that was just defragmented has
  /// almost none, so this advice is not repeated.
  private static boolean hasFreePages(MemberCheckup member) {
    return member.status().size().dbInUse()
        < (1 - WORTH_FREEING) * counted(member, member.status());
  }

  /// @param share how full the store or the index is
  private static boolean compactionHelps(
      MemberCheckup member, double share, List<MemberCheckup> members) {
    if (!mayHaveHistory(member)) {
      return false;
    }
    if (!knowsUsage(members)) {
      return share >= NEARLY_FULL;
    }
    PrefixUsage total = usage(members).getTotal();
    double history = (double) total.getHistoryBytes() / Math.max(1, UsageReport.size(total));
    return history > 0.5
        || (share >= NEARLY_FULL && share * (1 - history) < NEARLY_FULL)
        || (share >= FULL && history >= WORTH_FREEING);
  }

  /// A second compaction at the same revision fails.
  private static boolean mayHaveHistory(MemberCheckup member) {
    return revisionsKept(member) > 0;
  }

  private static long revisionsKept(MemberCheckup member) {
    return member.status().header().revision() - Math.max(0, (long) member.metric(COMPACTED));
  }

  private String compaction(MemberCheckup member, List<MemberCheckup> members, String comment) {
    return next.compaction(
        member.status().header().revision(),
        members.stream().filter(one -> !one.isEtcdJ() && !one.isLearner()).toList(),
        comment);
  }

  private String defragmentation(List<MemberCheckup> members) {
    boolean blocks = !members.stream().allMatch(MemberCheckup::isEtcdJ);
    return next.on(members, "defrag", blocks ? "etcd does not respond while it defragments" : "");
  }

  private Optional<Finding> fragmentation(List<MemberCheckup> members) {
    List<MemberCheckup> fragmented = members.stream().filter(SpaceRules::isFragmented).toList();
    return Finding.ifAny(
        Severity.WARNING,
        Kind.FRAGMENTATION,
        fragmented.size() == 1 ? fragmented.getFirst().name() : "",
        "Free pages take disk space on " + ConsensusRules.names(fragmented) + ".",
        fragmented.stream()
            .map(
                one ->
                    "%s uses %s of a file of %s."
                        .formatted(
                            one.name(),
                            ByteSizes.format(one.status().size().dbInUse()),
                            ByteSizes.format(one.status().size().db())))
            .toList(),
        defragmentation(fragmented));
  }

  /// The alert `etcdDatabaseQuotaLowSpace` compares the whole file with the quota, also on etcd-j.
  private static boolean isFragmented(MemberCheckup member) {
    StatusResponse.Size size = member.status().size();
    boolean mostlyFree = size.dbInUse() < size.db() / 2 && size.dbInUse() > MIN_FRAGMENTED_BYTES;
    boolean looksFull = quotaBytes(member) > 0 && size.db() > FULL * quotaBytes(member);
    return share(member) < NEARLY_FULL && (mostlyFree || looksFull);
  }

  private static boolean knowsUsage(List<MemberCheckup> members) {
    return members.stream().anyMatch(member -> member.has(Detail.USAGE));
  }

  private static UsageResponse usage(List<MemberCheckup> members) {
    return members.stream()
        .filter(member -> member.has(Detail.USAGE))
        .map(member -> member.get(Detail.USAGE))
        .findFirst()
        .orElse(UsageResponse.getDefaultInstance());
  }

  /// Descends into the largest prefix for as long as it holds a quarter of its parent, and so names
  /// `/registry/events/` instead of `/registry/`.
  private static Optional<PrefixUsage> largest(UsageResponse usage) {
    Comparator<PrefixUsage> bySize = Comparator.comparingLong(UsageReport::size);
    Optional<PrefixUsage> found = Optional.empty();
    long parentSize = UsageReport.size(usage.getTotal());
    ByteString parent = ByteString.EMPTY;
    while (true) {
      ByteString under = parent;
      Optional<PrefixUsage> child =
          usage.getPrefixesList().stream()
              .filter(one -> one.getPrefix().size() > under.size())
              .filter(one -> one.getPrefix().startsWith(under))
              .max(bySize);
      if (child.isEmpty() || UsageReport.size(child.get()) < parentSize / 4) {
        return found;
      }
      found = child;
      parent = child.get().getPrefix();
      parentSize = UsageReport.size(child.get());
    }
  }

  private static String describe(PrefixUsage prefix, PrefixUsage total) {
    return "%s holds %s of the data: %s in %s keys, and %s of history."
        .formatted(
            SafeText.of(prefix.getPrefix()),
            Units.percent((double) UsageReport.size(prefix), (double) UsageReport.size(total)),
            ByteSizes.format(prefix.getLiveBytes()),
            Units.count(prefix.getKeys()),
            ByteSizes.format(prefix.getHistoryBytes()));
  }

  private static Optional<String> mostWritten(List<MemberCheckup> members) {
    Map<ByteString, Long> bytes = new HashMap<>();
    for (MemberCheckup member : members) {
      for (TopEntry entry : member.get(Detail.PREFIXES_BY_BYTES).getEntriesList()) {
        if (entry.getWrites() > 0) {
          bytes.merge(entry.getName(), entry.getRequestBytes(), Long::sum);
        }
      }
    }
    return bytes.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(
            most ->
                "In the last minute, the most was written to %s: %s."
                    .formatted(SafeText.of(most.getKey()), ByteSizes.format(most.getValue())));
  }

  private static double indexShare(MemberCheckup member) {
    double limit =
        member
            .last()
            .metrics()
            .sums("etcdj_server_memory_share_bytes", "share")
            .getOrDefault("index", 0.0);
    return limit <= 0 ? 0 : member.metric("etcdj_mvcc_index_bytes") / limit;
  }

  private Optional<Finding> index(List<MemberCheckup> members) {
    return members.stream()
        .max(Comparator.comparingDouble(SpaceRules::indexShare))
        .filter(member -> indexShare(member) >= NEARLY_FULL)
        .map(
            member ->
                new Finding(
                    Severity.criticalIf(indexShare(member) >= FULL),
                    Kind.INDEX_MEMORY,
                    member.name(),
                    "The key index of %s is at %s of its share of memory."
                        .formatted(member.name(), Units.percent(indexShare(member), 1)),
                    List.of(
                        "It takes %s for %s keys. When it is full, the member raises NOSPACE."
                            .formatted(
                                ByteSizes.format((long) member.metric("etcdj_mvcc_index_bytes")),
                                Units.count((long) member.metric(KEYS)))),
                    compactionHelps(member, indexShare(member), members)
                        ? compaction(member, List.of(), "")
                        : next.du(
                            ByteString.EMPTY,
                            "delete keys and run doctor again, or raise --memory-limit")));
  }

  /// A client such as Kubernetes may compact, so a missing flag alone is no finding. A young
  /// cluster gets the benefit of the doubt until its history is large.
  private static Optional<MemberCheckup> uncompacted(List<MemberCheckup> members, Instant now) {
    if (members.stream().anyMatch(SpaceRules::compactsItself)) {
      return Optional.empty();
    }
    return members.stream()
        .filter(MemberCheckup::hasStatus)
        .filter(one -> one.last().metrics().has(COMPACTED) && one.last().metrics().has(KEYS))
        .max(Comparator.comparingDouble(member -> secondsWithoutCompaction(member, now)))
        .filter(member -> isOverdue(member, now) || hasLargeHistory(member));
  }

  private static double revisionsPerKey(MemberCheckup member) {
    return revisionsKept(member) / Math.max(1, member.metric(KEYS));
  }

  private static boolean isOverdue(MemberCheckup member, Instant now) {
    return secondsWithoutCompaction(member, now) >= COMPACTION_OVERDUE_SECONDS
        && revisionsKept(member) >= MANY_REVISIONS
        && revisionsPerKey(member) >= 2;
  }

  private static boolean hasLargeHistory(MemberCheckup member) {
    double perKey = revisionsPerKey(member);
    boolean isLarge = member.status().size().dbInUse() >= LARGE_STORE_BYTES;
    return member.metric(COMPACTED) <= 0
        && ((share(member) >= 0.25 && perKey >= 10) || (isLarge && perKey >= 100));
  }

  /// Only the leader compacts, and etcd does not report its settings.
  private static boolean knowsRetention(List<MemberCheckup> members) {
    return members.stream().anyMatch(member -> member.isLeader() && member.has(Detail.DESCRIPTION));
  }

  /// The first automatic compaction comes only after a whole retention period.
  static Optional<String> compactionNote(List<MemberCheckup> members, Instant now) {
    return uncompacted(members, now)
        .filter(member -> !knowsRetention(members) && !isOverdue(member, now))
        .map(
            member ->
                "The store has not been compacted yet, and keeps %s revisions. %s"
                    .formatted(Units.count(revisionsKept(member)), UNKNOWN_RETENTION));
  }

  private Optional<Finding> noCompaction(List<MemberCheckup> members, Instant now) {
    return uncompacted(members, now)
        .filter(member -> knowsRetention(members) || isOverdue(member, now))
        .map(member -> noCompaction(member, members, now));
  }

  private Finding noCompaction(MemberCheckup member, List<MemberCheckup> members, Instant now) {
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "It keeps %s revisions for %s keys, and takes %s."
            .formatted(
                Units.count(revisionsKept(member)),
                Units.count((long) member.metric(KEYS)),
                ByteSizes.format(member.status().size().dbInUse())));
    evidence.add(knowsRetention(members) ? "Automatic compaction is off." : UNKNOWN_RETENTION);
    UsageResponse usage = usage(members);
    largest(usage).ifPresent(prefix -> evidence.add(describe(prefix, usage.getTotal())));
    return new Finding(
        Severity.WARNING,
        Kind.NO_COMPACTION,
        "",
        member.metric(COMPACTED) <= 0
            ? "The store has never been compacted, so its history keeps growing."
            : "The store has not been compacted for at least %s, so its history keeps growing."
                .formatted(Units.seconds(secondsWithoutCompaction(member, now))),
        evidence,
        compaction(
            member,
            List.of(),
            knowsRetention(members)
                ? "; then set --auto-compaction-retention"
                : "; skip this if a longer --auto-compaction-retention is set"));
  }

  private static boolean compactsItself(MemberCheckup member) {
    String retention =
        member.get(Detail.DESCRIPTION).getSettingsOrDefault("auto-compaction-retention", "");
    return retention.matches(".*[1-9].*");
  }

  private static double secondsWithoutCompaction(MemberCheckup member, Instant now) {
    double last =
        Math.max(
            member.metric("etcd_debugging_mvcc_db_compaction_last"),
            member.metric("process_start_time_seconds"));
    return last == 0 ? 0 : now.getEpochSecond() - last;
  }
}

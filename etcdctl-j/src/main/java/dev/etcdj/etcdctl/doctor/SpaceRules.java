package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.du.UsageReport;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import java.time.Instant;
import java.util.ArrayList;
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

  private static final double PREFIX_NEARLY_FULL = 0.9;
  private static final double PREFIX_FULL = 0.99;

  /// Periodic compaction runs at least hourly, and Kubernetes compacts every five minutes.
  private static final double COMPACTION_OVERDUE_SECONDS = 2 * 3600;

  private static final long MANY_REVISIONS = 10_000;
  private static final long LARGE_STORE_BYTES = 64_000_000;

  private SpaceRules() {}

  static List<Finding> check(List<MemberCheckup> all, Instant now) {
    List<MemberCheckup> members = all.stream().filter(MemberCheckup::hasStatus).toList();
    List<Finding> findings = new ArrayList<>(alarms(members, all));
    members.forEach(member -> shortage(member).ifPresent(findings::add));
    quota(members).ifPresent(findings::add);
    index(members).ifPresent(findings::add);
    findings.addAll(prefixQuotas(members));
    noCompaction(members, now).ifPresent(findings::add);
    return findings;
  }

  /// Returns a member to ask for its usage by prefix, if a finding would use that.
  static Optional<MemberCheckup> needingUsage(List<MemberCheckup> members, Instant now) {
    boolean needed =
        check(members, now).stream().anyMatch(finding -> finding.check() != Check.PREFIX_QUOTA);
    return members.stream().filter(member -> needed && member.has(Detail.DESCRIPTION)).findFirst();
  }

  private static List<Finding> alarms(List<MemberCheckup> members, List<MemberCheckup> all) {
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

  private static Finding alarm(String type, String names, List<MemberCheckup> members) {
    String raised = "The alarm was raised for " + names + ".";
    if (!type.equals("NOSPACE")) {
      return new Finding(
          Severity.CRITICAL,
          Check.ALARM,
          "",
          "The %s alarm is active, so the cluster refuses requests.".formatted(type),
          List.of(raised),
          "etcdctl-j endpoint hashkv --cluster  # repair the member that differs");
    }
    boolean freed = quota(members).isEmpty() && index(members).isEmpty();
    return new Finding(
        Severity.CRITICAL,
        Check.ALARM,
        "",
        "The NOSPACE alarm is active, so the cluster accepts only reads and deletes.",
        List.of(
            raised,
            freed
                ? "The members have space again, but the alarm stays until it is disarmed."
                : "It stays until you have freed space and disarmed it."),
        "etcdctl-j alarm disarm" + (freed ? "" : "  # after you have freed space, see below"));
  }

  /// A full disk raises no alarm, because only its own member is affected.
  private static Optional<Finding> shortage(MemberCheckup member) {
    return Optional.of(member.get(Detail.DESCRIPTION).getShortage())
        .filter(shortage -> !shortage.isEmpty())
        .map(
            shortage ->
                new Finding(
                    Severity.CRITICAL,
                    Check.ALARM,
                    member.name(),
                    member.name() + " has run out of space, and refuses writes.",
                    List.of("It reports: " + SafeText.of(shortage) + "."),
                    "df -h  # on the machine of " + member.name()));
  }

  /// etcd counts the whole file against the quota; etcd-j counts only the pages in use.
  private static long counted(MemberCheckup member, StatusResponse status) {
    boolean reusesPages = member.last().metrics().has("etcdj_version");
    return reusesPages ? status.size().dbInUse() : status.size().db();
  }

  /// Returns 0 or less if the member has no quota.
  private static long quotaBytes(MemberCheckup member) {
    long reported = member.status().size().dbQuota();
    return reported != 0 ? reported : (long) member.metric("etcd_server_quota_backend_bytes");
  }

  private static double share(MemberCheckup member) {
    long quota = quotaBytes(member);
    return quota <= 0 ? 0 : (double) counted(member, member.status()) / quota;
  }

  private static Optional<Finding> quota(List<MemberCheckup> members) {
    return members.stream()
        .max(Comparator.comparingDouble(SpaceRules::share))
        .flatMap(member -> quota(member, members));
  }

  private static Optional<Finding> quota(MemberCheckup member, List<MemberCheckup> members) {
    StatusResponse.Size size = member.status().size();
    StatusResponse before = member.first().status();
    long quota = quotaBytes(member);
    double share = share(member);
    double growth =
        before == null ? 0 : (size.dbInUse() - before.size().dbInUse()) / member.seconds();
    double secondsLeft =
        growth > 0 ? Math.max(0, quota - size.dbInUse()) / growth : Double.POSITIVE_INFINITY;
    boolean imminent = share >= MIN_EXTRAPOLATED_SHARE && secondsLeft < HORIZON_SECONDS;
    boolean soon = imminent || (share >= 0.5 && secondsLeft < HALF_FULL_HORIZON_SECONDS);
    if (share < NEARLY_FULL && !soon) {
      return Optional.empty();
    }
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "On %s it takes %s of the quota of %s."
            .formatted(
                member.name(), Units.bytes(counted(member, member.status())), Units.bytes(quota)));
    if (soon) {
      evidence.add(
          "It grew by %s a second during the last %s."
              .formatted(Units.bytes((long) growth), Units.seconds(member.seconds())));
    }
    UsageResponse usage = usage(members);
    Optional<PrefixUsage> largest = largest(usage);
    largest.ifPresent(prefix -> evidence.add(describe(prefix, usage.getTotal())));
    mostWritten(members).ifPresent(evidence::add);
    String next =
        "etcdctl-j du" + largest.map(one -> " " + SafeText.shellWord(one.getPrefix())).orElse("");
    if (size.dbInUse() < counted(member, member.status()) / 2) {
      evidence.add("Only %s of the file is in use.".formatted(Units.bytes(size.dbInUse())));
      next = "etcdctl-j defrag --cluster";
    } else if (usage.getTotal().getHistoryBytes() > usage.getTotal().getLiveBytes()) {
      next = compaction(member);
    }
    return Optional.of(
        new Finding(
            Severity.criticalIf(share >= FULL || imminent),
            Check.QUOTA,
            member.name(),
            "The store is at %s of its quota%s."
                .formatted(
                    Units.percent(share, 1),
                    soon ? ", and at this rate it is full in " + Units.seconds(secondsLeft) : ""),
            evidence,
            next));
  }

  private static String compaction(MemberCheckup member) {
    return "etcdctl-j compaction %d  # discards all history"
        .formatted(member.status().header().revision());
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
            Units.bytes(prefix.getLiveBytes()),
            Units.count(prefix.getKeys()),
            Units.bytes(prefix.getHistoryBytes()));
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
                    .formatted(SafeText.of(most.getKey()), Units.bytes(most.getValue())));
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

  private static Optional<Finding> index(List<MemberCheckup> members) {
    return members.stream()
        .max(Comparator.comparingDouble(SpaceRules::indexShare))
        .filter(member -> indexShare(member) >= NEARLY_FULL)
        .map(
            member ->
                new Finding(
                    Severity.criticalIf(indexShare(member) >= FULL),
                    Check.QUOTA,
                    member.name(),
                    "The key index of %s is at %s of its share of memory."
                        .formatted(member.name(), Units.percent(indexShare(member), 1)),
                    List.of(
                        "It takes %s for %s keys. When it is full, the member raises NOSPACE."
                            .formatted(
                                Units.bytes((long) member.metric("etcdj_mvcc_index_bytes")),
                                Units.count(
                                    (long) member.metric("etcd_debugging_mvcc_keys_total")))),
                    "etcdctl-j du  # delete keys and compact, or raise --memory-limit"));
  }

  private static List<Finding> prefixQuotas(List<MemberCheckup> members) {
    Map<List<?>, QuotaUsage> fullest = new LinkedHashMap<>();
    for (MemberCheckup member : members) {
      for (QuotaUsage quota : member.get(Detail.QUOTAS).getQuotasList()) {
        fullest.merge(
            List.of(quota.getPrefix(), quota.getResource()),
            quota,
            (one, other) -> usedShare(one) >= usedShare(other) ? one : other);
      }
    }
    return fullest.values().stream()
        .filter(quota -> usedShare(quota) >= PREFIX_NEARLY_FULL)
        .map(SpaceRules::prefixQuota)
        .toList();
  }

  private static double usedShare(QuotaUsage quota) {
    return (double) quota.getUsed() / Math.max(1, quota.getLimit());
  }

  private static Finding prefixQuota(QuotaUsage quota) {
    return new Finding(
        Severity.criticalIf(quota.getEnforced() && usedShare(quota) >= PREFIX_FULL),
        Check.PREFIX_QUOTA,
        "",
        "The prefix %s is at %s of its quota %s."
            .formatted(
                SafeText.of(quota.getPrefix()),
                Units.percent(usedShare(quota), 1),
                SafeText.of(quota.getResource())),
        List.of(
            "It uses %s of %s. %s"
                .formatted(
                    Units.count(quota.getUsed()),
                    Units.count(quota.getLimit()),
                    quota.getEnforced()
                        ? "Writes beyond the limit are refused."
                        : "The limit is only observed.")),
        "etcdctl-j du " + SafeText.shellWord(quota.getPrefix()));
  }

  /// A client such as Kubernetes may compact, so a missing flag alone is no finding. A young
  /// cluster gets the benefit of the doubt until its history is large.
  private static Optional<Finding> noCompaction(List<MemberCheckup> members, Instant now) {
    Optional<MemberCheckup> oldest =
        members.stream()
            .filter(member -> member.last().metrics().has("etcd_debugging_mvcc_compact_revision"))
            .max(Comparator.comparingDouble(member -> secondsWithoutCompaction(member, now)));
    if (oldest.isEmpty() || members.stream().anyMatch(SpaceRules::compactsItself)) {
      return Optional.empty();
    }
    MemberCheckup member = oldest.get();
    long compacted = Math.max(0, (long) member.metric("etcd_debugging_mvcc_compact_revision"));
    long revisions = member.status().header().revision() - compacted;
    long keys = (long) member.metric("etcd_debugging_mvcc_keys_total");
    double perKey = (double) revisions / Math.max(1, keys);
    long inUse = member.status().size().dbInUse();
    double seconds = secondsWithoutCompaction(member, now);
    boolean overdue =
        seconds >= COMPACTION_OVERDUE_SECONDS && revisions >= MANY_REVISIONS && perKey >= 2;
    boolean large =
        (share(member) >= 0.25 && perKey >= 10) || (inUse >= LARGE_STORE_BYTES && perKey >= 100);
    if (!overdue && !(compacted == 0 && large)) {
      return Optional.empty();
    }
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "The store keeps %s revisions for %s keys, and takes %s."
            .formatted(Units.count(revisions), Units.count(keys), Units.bytes(inUse)));
    evidence.add(
        compacted == 0
            ? "It has never been compacted."
            : "It has not been compacted for at least " + Units.seconds(seconds) + ".");
    UsageResponse usage = usage(members);
    largest(usage).ifPresent(prefix -> evidence.add(describe(prefix, usage.getTotal())));
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Check.NO_COMPACTION,
            "",
            "Nothing compacts the store, so its history keeps growing.",
            evidence,
            compaction(member) + "; then set --auto-compaction-retention"));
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

package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Finds certificates that expire, members with different settings or clocks, open peer ports, and
/// a revision that some clients round.
final class SetupRules {
  private static final Duration CERTIFICATE_WARNING = Duration.ofDays(14);
  private static final Duration CERTIFICATE_CRITICAL = Duration.ofHours(12);

  /// The metric counts whole days, so 0 does not mean that the certificate has expired.
  private static final int PART_OF_DAY_HOURS = 11;

  /// etcd warns of the same difference.
  private static final long MAX_CLOCK_DIFFERENCE_MILLIS = 1_000;

  /// Lua prints 14 digits of a number.
  private static final long FIRST_ROUNDED_REVISION = 100_000_000_000_000L;

  private final NextSteps next;

  SetupRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> all, Instant now) {
    List<MemberCheckup> members = all.stream().filter(MemberCheckup::hasStatus).toList();
    List<Finding> findings = new ArrayList<>();
    members.forEach(member -> certificates(member, now).ifPresent(findings::add));
    settings(members).ifPresent(findings::add);
    clocks(members).ifPresent(findings::add);
    openPeerPorts(members).ifPresent(findings::add);
    return findings;
  }

  private Optional<Finding> openPeerPorts(List<MemberCheckup> members) {
    return Finding.ifAny(
        Severity.WARNING,
        Kind.OPEN_PEER_PORT,
        "",
        "Users are enabled, but whoever reaches a peer port can read and change all keys.",
        members.stream()
            .filter(member -> member.get(Detail.AUTH).getEnabled() && trustsAnyPeer(member))
            .map(member -> member.name() + " asks its peers for no certificate.")
            .toList(),
        next.after(
            "you have given the members https peer URLs, --peer-client-cert-auth and"
                + " --peer-trusted-ca-file"));
  }

  /// A CA file alone also makes a member require certificates.
  private static boolean trustsAnyPeer(MemberCheckup member) {
    DescribeResponse described = member.get(Detail.DESCRIPTION);
    return member.member().peerUrls().stream().anyMatch(url -> url.startsWith("http:"))
        || (described.getSettingsOrDefault("peer-client-cert-auth", "").equals("false")
            && described.getCertificatesList().stream()
                .noneMatch(file -> file.getFlag().equals("peer-trusted-ca-file")));
  }

  private record Expiry(String certificate, Instant time) {}

  private static Expiry expiry(CertificateInfo info) {
    return new Expiry(
        info.getSubject() + " in " + info.getFlag().replaceFirst("^-*", "--"),
        Instant.ofEpochMilli(info.getNotAfterMillis()));
  }

  private static List<Expiry> expiries(MemberCheckup member, Instant now) {
    List<Expiry> expiries = new ArrayList<>();
    member.get(Detail.DESCRIPTION).getCertificatesList().forEach(one -> expiries.add(expiry(one)));
    if (expiries.isEmpty()) {
      Map<String, List<MetricsPage.Series>> metrics = member.last().metrics().series();
      for (var days : metrics.getOrDefault("etcdj_tls_certificate_expiry_days", List.of())) {
        expiries.add(
            new Expiry(
                "The %s certificate of the %s port (to the day)"
                    .formatted(days.labels().get("certificate"), days.labels().get("endpoint")),
                now.plus(Duration.ofHours((long) (24 * days.value()) + PART_OF_DAY_HOURS))));
      }
    }
    if (expiries.isEmpty() && member.has(Detail.SERVER_CERTIFICATE)) {
      expiries.add(expiry(member.get(Detail.SERVER_CERTIFICATE)));
    }
    return expiries;
  }

  private Optional<Finding> certificates(MemberCheckup member, Instant now) {
    List<Expiry> soon =
        expiries(member, now).stream()
            .filter(expiry -> expiry.time.isBefore(now.plus(CERTIFICATE_WARNING)))
            .sorted(Comparator.comparing(Expiry::time))
            .toList();
    if (soon.isEmpty()) {
      return Optional.empty();
    }
    Duration left = Duration.between(now, soon.getFirst().time);
    String when =
        left.toDays() >= 2 ? left.toDays() + " days" : Units.seconds((double) left.toSeconds());
    return Optional.of(
        new Finding(
            Severity.criticalIf(left.compareTo(CERTIFICATE_CRITICAL) < 0),
            Kind.CERTIFICATE,
            member.name(),
            "A certificate of %s %s."
                .formatted(member.name(), left.isPositive() ? "expires in " + when : "has expired"),
            soon.stream()
                .map(
                    expiry ->
                        "%s is valid until %s."
                            .formatted(
                                SafeText.of(expiry.certificate),
                                expiry.time.truncatedTo(ChronoUnit.SECONDS)))
                .toList(),
            next.after(
                "you have replaced those files on "
                    + member.name()
                    + "; etcd reads a CA file only when it starts")));
  }

  /// A setting is compared among the members that report it, because versions differ in their
  /// flags, and etcd reports only its version and its quota.
  private Optional<Finding> settings(List<MemberCheckup> members) {
    Map<String, Map<String, List<String>>> holders = new TreeMap<>();
    for (MemberCheckup member : members) {
      settings(member)
          .forEach(
              (name, value) ->
                  holders
                      .computeIfAbsent(name, _ -> new LinkedHashMap<>())
                      .computeIfAbsent(value, _ -> new ArrayList<>())
                      .add(member.name()));
    }
    holders.values().removeIf(values -> values.size() == 1);
    if (holders.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Kind.SETTINGS,
            "",
            "The members differ in " + SafeText.of(String.join(", ", holders.keySet())) + ".",
            holders.entrySet().stream()
                .map(setting -> SafeText.of(setting.getKey() + ": " + values(setting.getValue())))
                .toList(),
            next.after("you have aligned the members, one restart at a time")));
  }

  private static Map<String, String> settings(MemberCheckup member) {
    Map<String, String> settings = new TreeMap<>();
    member
        .get(Detail.DESCRIPTION)
        .getSettingsMap()
        .forEach((flag, value) -> settings.put(flag.replaceFirst("^-*", "--"), value));
    if (member.status().size().dbQuota() != 0) {
      settings.put("--quota-backend-bytes", Long.toString(member.status().size().dbQuota()));
    }
    if (member.has(Detail.QUOTAS)) {
      settings.put(
          "prefix quotas",
          member.get(Detail.QUOTAS).getQuotasList().stream()
              .map(SetupRules::limit)
              .sorted()
              .collect(Collectors.joining(" ")));
    }
    MetricsPage metrics = member.last().metrics();
    if (!metrics.series().isEmpty()) {
      settings.put(
          "version",
          metrics.has("etcdj_version")
              ? "etcd-j " + String.join(" ", metrics.sums("etcdj_version", "version").keySet())
              : "etcd " + member.status().version());
    }
    return settings;
  }

  private static String limit(QuotaUsage quota) {
    return "%s:%s=%d%s"
        .formatted(
            SafeText.of(quota.getPrefix()),
            quota.getResource(),
            quota.getLimit(),
            quota.getEnforced() ? "" : "(observe)");
  }

  private static String values(Map<String, List<String>> holders) {
    return holders.entrySet().stream()
        .map(
            value ->
                (value.getKey().isEmpty() ? "not set" : value.getKey())
                    + " on "
                    + String.join(", ", value.getValue()))
        .collect(Collectors.joining("; "));
  }

  /// A member read its clock at an unknown time during the call, so its offset from this machine
  /// lies in a range. Only a gap between two such ranges proves a difference.
  private static Optional<Finding> clocks(List<MemberCheckup> members) {
    List<MemberCheckup> known =
        members.stream().filter(one -> one.has(Detail.DESCRIPTION)).toList();
    if (known.isEmpty()) {
      return Optional.empty();
    }
    MemberCheckup ahead = Collections.max(known, Comparator.comparingLong(SetupRules::minOffset));
    MemberCheckup behind = Collections.min(known, Comparator.comparingLong(SetupRules::maxOffset));
    long gapMillis = minOffset(ahead) - maxOffset(behind);
    if (gapMillis <= MAX_CLOCK_DIFFERENCE_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Kind.CLOCKS,
            "",
            "The clock of %s is %s ahead of that of %s."
                .formatted(ahead.name(), Units.seconds(gapMillis / 1e3), behind.name()),
            known.stream().map(SetupRules::offset).toList(),
            "date -u  # on the machines of %s and %s; synchronize the wrong one with NTP"
                .formatted(ahead.name(), behind.name())));
  }

  private static long minOffset(MemberCheckup member) {
    return member.get(Detail.DESCRIPTION).getTimeMillis() - member.last().endMillis();
  }

  private static long maxOffset(MemberCheckup member) {
    return member.get(Detail.DESCRIPTION).getTimeMillis() - member.last().startMillis();
  }

  private static String offset(MemberCheckup member) {
    if (minOffset(member) <= 0 && maxOffset(member) >= 0) {
      return member.name() + " agrees with this machine.";
    }
    double seconds = (minOffset(member) + maxOffset(member)) / 2e3;
    return "%s is %s %s this machine."
        .formatted(
            member.name(), Units.seconds(Math.abs(seconds)), seconds > 0 ? "ahead of" : "behind");
  }

  /// A note and no finding: most clusters have no such client, and would never be healthy again.
  static Optional<String> revisionNote(List<MemberCheckup> members) {
    return members.stream()
        .filter(MemberCheckup::hasStatus)
        .map(member -> member.status().header().revision())
        .filter(revision -> revision >= FIRST_ROUNDED_REVISION)
        .max(Comparator.naturalOrder())
        .map(
            revision ->
                "The revision "
                    + revision
                    + " has more than 14 digits. Clients written in Lua, such as APISIX, round it,"
                    + " fail comparisons and miss watch events. If you have any, see"
                    + " \"The revision after a recovery\" in \"What to do when\".");
  }
}

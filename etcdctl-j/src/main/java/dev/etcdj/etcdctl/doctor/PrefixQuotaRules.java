package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds quotas by prefix that refuse writes or are nearly used up, and invalid quota files.
final class PrefixQuotaRules {
  private static final double PREFIX_NEARLY_FULL = 0.9;
  private static final double PREFIX_FULL = 0.99;

  private final NextSteps next;

  PrefixQuotaRules(NextSteps next) {
    this.next = next;
  }

  private record Limit(String prefix, String resource) {
    static Limit of(QuotaUsage quota) {
      return new Limit(quota.getPrefix().toStringUtf8(), quota.getResource());
    }
  }

  List<Finding> check(List<MemberCheckup> members) {
    Map<Limit, List<String>> refusals = refusals(members);
    List<Finding> findings = new ArrayList<>();
    refusals.forEach((limit, evidence) -> findings.add(refuses(limit, evidence, members)));
    Map<Limit, QuotaUsage> fullest = new LinkedHashMap<>();
    quotas(members)
        .filter(quota -> usedShare(quota) >= PREFIX_NEARLY_FULL)
        .forEach(
            quota ->
                fullest.merge(
                    Limit.of(quota),
                    quota,
                    (one, other) -> usedShare(one) >= usedShare(other) ? one : other));
    fullest.keySet().removeAll(refusals.keySet());
    fullest.values().forEach(quota -> findings.add(prefixQuota(quota)));
    members.forEach(member -> quotaFile(member).ifPresent(findings::add));
    return findings;
  }

  private static Stream<QuotaUsage> quotas(List<MemberCheckup> members) {
    return members.stream().flatMap(member -> member.get(Detail.QUOTAS).getQuotasList().stream());
  }

  /// A large write is refused while much of the limit is free, so only the counter shows it.
  private static Map<Limit, List<String>> refusals(List<MemberCheckup> members) {
    Map<Limit, List<String>> evidence = new LinkedHashMap<>();
    for (MemberCheckup member : members) {
      for (var series : member.increases("etcdj_quota_exceeded_total").entrySet()) {
        Map<String, String> labels = series.getKey();
        if ("enforce".equals(labels.get("mode"))) {
          Limit limit =
              new Limit(labels.getOrDefault("prefix", ""), labels.getOrDefault("resource", ""));
          evidence
              .computeIfAbsent(limit, _ -> new ArrayList<>())
              .add(
                  member.lately(
                      member.name() + " refused " + Units.count(series.getValue()) + " writes"));
        }
      }
    }
    return evidence;
  }

  private Finding refuses(Limit limit, List<String> refusals, List<MemberCheckup> members) {
    List<String> evidence = new ArrayList<>(refusals);
    quotas(members)
        .filter(quota -> quota.getEnforced() && Limit.of(quota).equals(limit))
        .max(Comparator.comparingDouble(PrefixQuotaRules::usedShare))
        .ifPresent(
            quota ->
                evidence.add(
                    "The prefix uses %s of %s."
                        .formatted(Units.count(quota.getUsed()), Units.count(quota.getLimit()))));
    return new Finding(
            Severity.CRITICAL,
            Kind.PREFIX_REFUSES,
            "",
            "The quota %s refuses writes to %s."
                .formatted(
                    SafeText.of(limit.resource),
                    limit.prefix.isEmpty() ? "all keys" : SafeText.of(limit.prefix)),
            evidence,
            remedy(limit))
        .about(limit.prefix);
  }

  private String remedy(Limit limit) {
    String raise = ", or raise the limit in --prefix-quota-file";
    return limit.resource.endsWith("per-second")
        ? next.read("top --by client --sort bytes", "throttle the writer" + raise)
        : next.du(ByteString.copyFromUtf8(limit.prefix), "delete keys" + raise);
  }

  private static double usedShare(QuotaUsage quota) {
    return (double) quota.getUsed() / Math.max(1, quota.getLimit());
  }

  private Finding prefixQuota(QuotaUsage quota) {
    return new Finding(
            Severity.criticalIf(quota.getEnforced() && usedShare(quota) >= PREFIX_FULL),
            Kind.PREFIX_NEARLY_FULL,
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
            remedy(Limit.of(quota)))
        .about(Limit.of(quota).prefix);
  }

  private Optional<Finding> quotaFile(MemberCheckup member) {
    String valid = "etcdj_quota_file_valid";
    if (!member.last().metrics().has(valid) || member.metric(valid) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Kind.QUOTA_FILE,
            member.name(),
            member.name() + " cannot use its --prefix-quota-file, and keeps the earlier quotas.",
            List.of(valid + " is 0."),
            next.after(
                "you have corrected the file; the log of "
                    + member.name()
                    + " names the mistake")));
  }
}

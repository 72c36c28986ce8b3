package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Finds requests that fail, connections that are refused, and audit lines that are lost.
final class ErrorRules {
  static final String AUDIT_DROPPED = "etcdj_audit_dropped_lines_total";

  /// The codes and shares are those of the alert `etcdHighNumberOfFailedGRPCRequests`.
  private static final Set<String> FAILURES =
      Set.of(
          "Unknown",
          "FailedPrecondition",
          "ResourceExhausted",
          "Internal",
          "Unavailable",
          "DataLoss",
          "DeadlineExceeded");

  private static final double WARNING_SHARE = 0.01;
  private static final double CRITICAL_SHARE = 0.05;
  private static final int MIN_FAILURES = 5;

  /// As the alert `etcdHighNumberOfFailedProposals`.
  private static final double FAILED_PROPOSALS_PER_SECOND = 5;

  private final NextSteps next;

  ErrorRules(NextSteps next) {
    this.next = next;
  }

  /// @param others the findings of all other rules
  List<Finding> check(List<MemberCheckup> members, List<Finding> others) {
    boolean explained = others.stream().anyMatch(ErrorRules::failsRequests);
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      if (!explained) {
        timeouts(member).ifPresent(findings::add);
        failedRequests(member).ifPresent(findings::add);
      }
      refusedConnections(member).ifPresent(findings::add);
      droppedAuditLines(member).ifPresent(findings::add);
    }
    return findings;
  }

  private static boolean failsRequests(Finding finding) {
    return finding.severity() == Severity.CRITICAL
        && Set.of(
                Check.NO_LEADER, Check.ALARM, Check.NO_COMMITS, Check.PREFIX_QUOTA, Check.OVERLOAD)
            .contains(finding.check());
  }

  /// A client whose deadline passes mostly cancels its call before the member's own timer fires.
  private Optional<Finding> timeouts(MemberCheckup member) {
    long unanswered = member.calls(MemberCheckup.DATA_METHODS, MemberCheckup.UNANSWERED::contains);
    return Finding.ifAny(
        Severity.WARNING,
        Kind.TIMEOUTS,
        member.name(),
        "Requests time out on " + member.name() + ".",
        member.areMany(unanswered)
            ? List.of(
                member.lately(
                    Units.count(unanswered)
                        + " requests passed their deadline, or their clients gave up"))
            : List.of(),
        next.ranking(member, "slow", "if it lists nothing, the clients' timeouts are too short"));
  }

  private Optional<Finding> failedRequests(MemberCheckup member) {
    Map<String, Map<String, Long>> codesByMethod = new TreeMap<>();
    member
        .increases(MemberCheckup.HANDLED)
        .forEach(
            (labels, count) -> {
              if (isJudged(labels, member)) {
                codesByMethod
                    .computeIfAbsent(labels.getOrDefault("grpc_method", ""), _ -> new TreeMap<>())
                    .merge(labels.getOrDefault("grpc_code", ""), count, Long::sum);
              }
            });
    List<String> evidence = new ArrayList<>();
    boolean critical = false;
    for (Map.Entry<String, Map<String, Long>> method : codesByMethod.entrySet()) {
      Map<String, Long> codes = method.getValue();
      long all = sum(codes);
      codes.keySet().retainAll(FAILURES);
      long failed = sum(codes);
      if ((failed >= MIN_FAILURES || member.isLong()) && failed > WARNING_SHARE * all) {
        critical |= failed >= MIN_FAILURES && failed > CRITICAL_SHARE * all;
        evidence.add(
            member.lately(
                "%s of %s calls of %s ended with %s"
                    .formatted(
                        Units.count(failed),
                        Units.count(all),
                        SafeText.of(method.getKey()),
                        String.join(" or ", codes.keySet()))));
      }
    }
    double proposals = member.increase("etcd_server_proposals_failed_total");
    if (proposals >= MIN_FAILURES && proposals > FAILED_PROPOSALS_PER_SECOND * member.seconds()) {
      evidence.add(member.lately(Units.count((long) proposals) + " proposals failed"));
    }
    return Finding.ifAny(
        Severity.criticalIf(critical),
        Kind.FAILED_REQUESTS,
        member.name(),
        "Requests fail on " + member.name() + ".",
        evidence,
        next.ranking(
            member, "top --by client", "the log of the client that sends them has the error"));
  }

  /// The calls of a checkup are left out. Streams fail whenever a client goes away, and a script
  /// repeats a change of members until it is safe, so those count only in a long checkup.
  private static boolean isJudged(Map<String, String> labels, MemberCheckup member) {
    return !labels.getOrDefault("grpc_service", "").startsWith("etcdjpb.")
        && !"Alarm".equals(labels.get("grpc_method"))
        && (("unary".equals(labels.get("grpc_type"))
                && !"etcdserverpb.Cluster".equals(labels.get("grpc_service")))
            || member.isLong());
  }

  private static long sum(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  private static Optional<Finding> refusedConnections(MemberCheckup member) {
    return Finding.ifAny(
        Severity.CRITICAL,
        Kind.REFUSED_CONNECTIONS,
        member.name(),
        member.name() + " refuses connections, because too many are open.",
        member.increases("etcdj_connections_ended_total").entrySet().stream()
            .filter(ended -> "refused".equals(ended.getKey().get("reason")))
            .map(
                ended ->
                    member.lately(
                        "its %s port refused %s"
                            .formatted(
                                SafeText.of(ended.getKey().getOrDefault("port", "")),
                                Units.count(ended.getValue()))))
            .toList(),
        "ss -tn  # on the machine of %s; stop the client with the most, or raise ulimit -n"
            .formatted(member.name()));
  }

  private static Optional<Finding> droppedAuditLines(MemberCheckup member) {
    return Finding.ifAny(
        Severity.CRITICAL,
        Kind.AUDIT_DROPPED,
        member.name(),
        member.name() + " drops lines of its audit log.",
        member.counted(AUDIT_DROPPED, "it dropped %s lines, because the file was slow or failed"),
        "df -h  # on the machine of %s; --audit-log-path needs space on a working disk"
            .formatted(member.name()));
  }
}

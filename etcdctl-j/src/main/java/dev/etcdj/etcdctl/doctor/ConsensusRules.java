package dev.etcdj.etcdctl.doctor;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Finds members that are down, have no leader, commit nothing or lag.
final class ConsensusRules {
  private static final String STATUS = "etcdctl-j endpoint status --cluster -w table";

  /// A member lags if it lacks entries that the leader had applied at least this long before.
  private static final long MIN_LAG_MILLIS = 1_000;

  private ConsensusRules() {}

  /// @param diskIsSlow whether a slow disk explains why nothing commits
  static List<Finding> check(List<MemberCheckup> members, boolean diskIsSlow) {
    List<Finding> findings = new ArrayList<>();
    differentClusters(members).ifPresent(findings::add);
    findings.addAll(noLeader(members));
    elections(members).ifPresent(findings::add);
    if (!diskIsSlow) {
      noCommits(members).ifPresent(findings::add);
    }
    // A member that was cut off may still take itself for the leader of an older term.
    Optional<MemberCheckup> leader =
        members.stream()
            .filter(MemberCheckup::isLeader)
            .max(Comparator.comparingLong(member -> member.status().position().raftTerm()));
    for (MemberCheckup member : members) {
      if (!member.last().responded()) {
        findings.add(unreachable(member, members));
      } else if (member.hasStatus() && member.last().hasLeader()) {
        leader.flatMap(known -> lagging(member, known)).ifPresent(findings::add);
      }
    }
    return findings;
  }

  static String names(List<MemberCheckup> members) {
    return members.stream().map(MemberCheckup::name).collect(Collectors.joining(", "));
  }

  private static Optional<Finding> differentClusters(List<MemberCheckup> members) {
    List<MemberCheckup> known = members.stream().filter(MemberCheckup::hasStatus).toList();
    if (known.stream().map(member -> member.status().header().clusterId()).distinct().count() < 2) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.CRITICAL,
            Check.DIFFERENT_CLUSTERS,
            "",
            "The endpoints belong to different clusters.",
            known.stream()
                .map(
                    member ->
                        "%s has the cluster ID %x."
                            .formatted(member.name(), member.status().header().clusterId()))
                .toList(),
            "etcdctl-j endpoint status -w json"));
  }

  private static List<Finding> noLeader(List<MemberCheckup> members) {
    List<MemberCheckup> responding =
        members.stream().filter(member -> member.last().responded()).toList();
    List<MemberCheckup> without =
        responding.stream().filter(member -> !member.last().hasLeader()).toList();
    if (without.size() < responding.size() || without.isEmpty()) {
      return without.stream().map(ConsensusRules::cutOff).toList();
    }
    List<MemberCheckup> down = members.stream().filter(one -> !one.last().responded()).toList();
    return List.of(
        new Finding(
            Severity.CRITICAL,
            Check.NO_LEADER,
            "",
            "The cluster has no leader, so writes and linearizable reads fail.",
            List.of(
                "No leader is known to " + names(without) + ".",
                down.isEmpty()
                    ? "An election needs a majority of the voters to run and to reach each other."
                    : "An election needs a majority of the voters; no response came from %s."
                        .formatted(names(down))),
            down.isEmpty()
                ? "etcdctl-j member list -w table  # check that each runs and reaches the peer URLs"
                : STATUS + "  # after you have started " + names(down)));
  }

  private static Finding cutOff(MemberCheckup member) {
    return new Finding(
        Severity.CRITICAL,
        Check.NO_LEADER,
        member.name(),
        member.name() + " has no leader, so its clients cannot write.",
        List.of("Other members have a leader, so its peer connections are the likely cause."),
        "etcdctl-j member list -w table  # then test the peer URLs from and to " + member.name());
  }

  /// One new term is an ordinary change of the leader.
  private static Optional<Finding> elections(List<MemberCheckup> members) {
    for (MemberCheckup member : members) {
      StatusResponse before = member.first().status();
      if (before != null && before.leader() != 0 && member.hasStatus()) {
        long from = before.position().raftTerm();
        long to = member.status().position().raftTerm();
        if (to - from >= 2) {
          return Optional.of(
              new Finding(
                  Severity.WARNING,
                  Check.ELECTIONS,
                  "",
                  "The members hold one election after another.",
                  List.of(
                      "The term of %s rose from %d to %d in %s."
                          .formatted(member.name(), from, to, Units.seconds(member.seconds()))),
                  "etcdctl-j top"));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<Finding> noCommits(List<MemberCheckup> members) {
    List<MemberCheckup> stuck =
        members.stream()
            .filter(member -> member.first().hasLeader() && member.last().hasLeader())
            .filter(member -> member.probes().committed() == 0 && member.probes().timedOut() > 0)
            .toList();
    if (stuck.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.CRITICAL,
            Check.NO_COMMITS,
            stuck.size() == 1 ? stuck.getFirst().name() : "",
            "Writes do not complete on " + names(stuck) + ", although there is a leader.",
            List.of(
                "A request through the Raft log got no response within %s."
                    .formatted(Units.seconds(stuck.getFirst().seconds()))),
            "etcdctl-j top"));
  }

  private static Finding unreachable(MemberCheckup member, List<MemberCheckup> members) {
    String id = Long.toHexString(member.member().id());
    if (!member.member().started()) {
      return new Finding(
          Severity.WARNING,
          Check.UNREACHABLE,
          member.name(),
          "Member " + id + " was added, but has never started.",
          List.of(
              "Its peer URLs are %s.%s"
                  .formatted(
                      SafeText.of(String.join(", ", member.member().peerUrls())),
                      member.member().isLearner() ? "" : " It counts towards the quorum.")),
          "etcdctl-j member remove " + id + "  # unless you are about to start it");
    }
    String cause = "%s: %s.".formatted(SafeText.of(member.endpoint()), member.last().problem());
    // A member that stopped during the checkup has sent messages until then.
    if (!member.first().responded() && members.stream().anyMatch(other -> hearsFrom(other, id))) {
      return new Finding(
          Severity.WARNING,
          Check.UNREACHABLE,
          member.name(),
          member.name() + " runs, but does not respond at its client URL from here.",
          List.of(cause, "Other members receive its Raft messages."),
          "etcdctl-j doctor --cluster=false  # if only --endpoints can be reached from here");
    }
    return new Finding(
        Severity.criticalIf(!member.member().isLearner()),
        Check.UNREACHABLE,
        member.name(),
        member.name() + " does not respond.",
        List.of(cause),
        "etcdctl-j --endpoints=%s endpoint health  # and read the member's log"
            .formatted(SafeText.shellWord(member.endpoint())));
  }

  private static boolean hearsFrom(MemberCheckup member, String id) {
    String metric = "etcd_network_peer_received_bytes_total";
    return member.hasChanges()
        && member.last().metrics().sums(metric, "From").getOrDefault(id, 0.0)
            > member.first().metrics().sums(metric, "From").getOrDefault(id, 0.0);
  }

  /// A fixed number of entries would be wrong for a busy cluster or for a quiet one.
  private static Optional<Finding> lagging(MemberCheckup member, MemberCheckup leader) {
    StatusResponse earlier = leader.first().status();
    long applied = member.status().position().appliedIndex();
    long lagMillis = member.last().startMillis() - leader.first().endMillis();
    if (earlier == null
        || earlier.header().clusterId() != member.status().header().clusterId()
        || lagMillis < MIN_LAG_MILLIS
        || applied >= earlier.position().appliedIndex()) {
      return Optional.empty();
    }
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "It has applied %s entries fewer than the leader, %s."
            .formatted(
                Units.count(leader.status().position().appliedIndex() - applied), leader.name()));
    StatusResponse before = member.first().status();
    if (before != null) {
      evidence.add(
          "In that time it applied %s entries, and the leader %s."
              .formatted(
                  Units.count(applied - before.position().appliedIndex()),
                  Units.count(
                      leader.status().position().appliedIndex()
                          - earlier.position().appliedIndex())));
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Check.LAGGING,
            member.name(),
            "%s is more than %s behind the leader."
                .formatted(member.name(), Units.seconds(lagMillis / 1e3)),
            evidence,
            "etcdctl-j top  # shows whether LAG shrinks"));
  }
}

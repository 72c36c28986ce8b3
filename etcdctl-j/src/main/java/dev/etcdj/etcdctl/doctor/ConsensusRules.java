package dev.etcdj.etcdctl.doctor;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Finds members that have no leader, commit nothing or lag.
final class ConsensusRules {
  static final String REPLICA_LAG = "etcdj_server_replica_lag_seconds";

  /// As the alert `etcdjReplicaLags`.
  private static final double MAX_REPLICA_LAG_SECONDS = 10;

  static final String TRANSFERS = "etcdj_server_leadership_hand_overs_total";

  /// A member lags if it lacks entries that the leader had applied at least this long before.
  private static final long MIN_LAG_MILLIS = 1_000;

  private final NextSteps next;

  ConsensusRules(NextSteps next) {
    this.next = next;
  }

  /// @param diskIsSlow whether a slow disk explains why nothing commits
  List<Finding> check(List<MemberCheckup> members, boolean diskIsSlow) {
    List<Finding> findings = new ArrayList<>();
    secondCluster(members).ifPresent(findings::add);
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
      transfer(member).ifPresent(findings::add);
      // A member that has just started is expected to catch up.
      if (member.hasStatus() && member.first().hasLeader() && member.last().hasLeader()) {
        leader
            .flatMap(known -> lagging(member, known))
            .or(() -> laggingReplica(member))
            .ifPresent(findings::add);
      }
    }
    return findings;
  }

  static String names(List<MemberCheckup> members) {
    return members.stream().map(MemberCheckup::name).collect(Collectors.joining(", "));
  }

  Optional<Finding> differentClusters(List<MemberCheckup> members) {
    List<MemberCheckup> known = members.stream().filter(MemberCheckup::hasStatus).toList();
    if (known.stream().map(member -> member.status().header().clusterId()).distinct().count() < 2) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.CRITICAL,
            Kind.DIFFERENT_CLUSTERS,
            "",
            "The endpoints belong to different clusters.",
            known.stream()
                .map(
                    member ->
                        "The member at %s has the cluster ID %x."
                            .formatted(
                                SafeText.of(member.endpoint()),
                                member.status().header().clusterId()))
                .toList(),
            next.doctorAt(
                known.subList(0, 1),
                "",
                "examines one of them; give each client the endpoints of only one")));
  }

  Optional<Finding> secondCluster(List<MemberCheckup> members) {
    return Finding.ifAny(
        Severity.CRITICAL,
        Kind.SECOND_CLUSTER,
        "",
        "A second cluster runs beside this one, and both may take writes.",
        members.stream()
            .flatMap(
                member ->
                    member
                        .counted(
                            "etcdj_network_cluster_mismatches_total",
                            member.name() + " got %s messages with another cluster ID")
                        .stream())
            .toList(),
        next.after(
            "you have stopped the cluster that lacks your data; search the logs for \"cluster ID mismatch\""));
  }

  private List<Finding> noLeader(List<MemberCheckup> members) {
    List<MemberCheckup> without = members.stream().filter(one -> one.last().lacksLeader()).toList();
    if (without.isEmpty() || members.stream().anyMatch(one -> one.last().hasLeader())) {
      return without.stream().map(this::cutOff).toList();
    }
    List<MemberCheckup> down = members.stream().filter(one -> !one.last().responded()).toList();
    return List.of(
        new Finding(
            Severity.CRITICAL,
            Kind.NO_LEADER,
            "",
            PeerRules.notAsked(members).isEmpty()
                ? "The cluster has no leader, so writes and linearizable reads fail."
                : "The members that were asked have no leader, so their clients cannot write.",
            List.of(
                "No leader is known to " + names(without) + ".",
                down.isEmpty()
                    ? "An election needs a majority of the voters to run and to reach each other."
                    : "An election needs a majority of the voters; no response came from %s."
                        .formatted(names(down)),
                "If a majority cannot run again, see \"Recover the quorum\" in \"What to do when\"."),
            next.after(
                down.isEmpty()
                    ? "all voters run and reach each other's peer URLs"
                    : "you have started " + names(down))));
  }

  private Finding cutOff(MemberCheckup member) {
    return new Finding(
        Severity.CRITICAL,
        Kind.CUT_OFF,
        member.name(),
        member.name() + " has no leader, so its clients cannot write.",
        List.of(
            "Other members have a leader, so its peer connections are the likely cause.",
            PeerRules.peerUrls(member.member())),
        next.after(member.name() + " and the others reach each other; its log names the error"));
  }

  private static Optional<Finding> transfer(MemberCheckup member) {
    return Finding.ifAny(
        Severity.WARNING,
        Kind.LEADER_TRANSFER,
        member.name(),
        member.name() + " gave up leadership, because its disk was slow or full.",
        member.counted(TRANSFERS, "the number of such transfers rose by %s"),
        DiskRules.onItsMachine(member));
  }

  /// One new term is an ordinary change of the leader.
  private Optional<Finding> elections(List<MemberCheckup> members) {
    for (MemberCheckup member : members) {
      StatusResponse before = member.first().status();
      if (before != null && before.leader() != 0 && member.hasStatus()) {
        long from = before.position().raftTerm();
        long to = member.status().position().raftTerm();
        if (to - from >= 2) {
          return Optional.of(
              new Finding(
                  Severity.WARNING,
                  Kind.ELECTIONS,
                  "",
                  "The members hold one election after another.",
                  List.of(
                      "The term of %s rose from %d to %d in %s."
                          .formatted(member.name(), from, to, Units.seconds(member.seconds()))),
                  next.top(
                      "look for slow fsyncs; the members' logs give the cause of each election")));
        }
      }
    }
    return Optional.empty();
  }

  private Optional<Finding> noCommits(List<MemberCheckup> members) {
    List<MemberCheckup> stuck =
        members.stream()
            .filter(member -> member.first().hasLeader() && member.last().hasLeader())
            .filter(MemberCheckup::isStuck)
            .toList();
    if (stuck.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.CRITICAL,
            Kind.NO_COMMITS,
            stuck.size() == 1 ? stuck.getFirst().name() : "",
            "Writes do not complete on " + names(stuck) + ", although there is a leader.",
            List.of(
                "A request through the Raft log got no response within %s."
                    .formatted(Units.seconds(stuck.getFirst().seconds()))),
            next.top("if fsyncs and apply are fast, check the connections to the leader")));
  }

  /// A fixed number of entries would be wrong for a busy cluster or for a quiet one.
  private Optional<Finding> lagging(MemberCheckup member, MemberCheckup leader) {
    StatusResponse earlier = leader.first().status();
    long applied = member.status().position().appliedIndex();
    long lagMillis = member.last().startMillis() - leader.first().endMillis();
    if (earlier == null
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
            Kind.LAGGING,
            member.name(),
            "%s is more than %s behind the leader."
                .formatted(member.name(), Units.seconds(lagMillis / 1e3)),
            evidence,
            next.top("if LAG does not shrink, give the member a faster network, disk or CPU")));
  }

  /// A replica measures its own lag, so this needs no response from the leader.
  private Optional<Finding> laggingReplica(MemberCheckup member) {
    double seconds = member.metric(REPLICA_LAG);
    return Finding.ifAny(
        Severity.WARNING,
        Kind.LAGGING,
        member.name(),
        "The replica %s lags by %s.".formatted(member.name(), Units.seconds(seconds)),
        seconds > MAX_REPLICA_LAG_SECONDS
            ? List.of(
                "Its linearizable reads wait for that long, and a takeover would lose as much.")
            : List.of(),
        next.top("if LAG does not shrink, give the member a faster network, disk or CPU"));
  }
}

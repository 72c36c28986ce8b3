package dev.etcdj.etcdctl.doctor;

import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Finds members that are down, and connections between members that are broken or slow. A member
/// that was not asked is judged by what the others report about their connections to it.
final class PeerRules {
  private static final String ROUND_TRIPS = "etcd_network_peer_round_trip_time_seconds";

  /// As the alert `etcdMemberCommunicationSlow`.
  private static final double SLOW_ROUND_TRIP_SECONDS = 0.15;

  /// A checkup may see only one round trip, and a member's first ones are often slow.
  private static final int MIN_SLOW_ROUND_TRIPS = 3;

  private final NextSteps next;

  PeerRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> members) {
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      if (!member.member().started()) {
        findings.add(neverStarted(member.member(), members));
      } else if (!member.last().responded()) {
        findings.add(unreachable(member, members));
      }
    }
    for (ClusterMember peer : notAsked(members)) {
      if (peer.started()) {
        disconnected(peer, members).ifPresent(findings::add);
      } else {
        findings.add(neverStarted(peer, members));
      }
    }
    brokenLinks(members).ifPresent(findings::add);
    slowLinks(members).ifPresent(findings::add);
    return findings;
  }

  /// Returns the other members of the cluster, as the examined ones know them.
  static List<ClusterMember> notAsked(List<MemberCheckup> members) {
    Map<Long, ClusterMember> peers = new TreeMap<>();
    members.forEach(member -> member.peers().forEach(peer -> peers.put(peer.id(), peer)));
    members.forEach(member -> peers.remove(member.id()));
    return List.copyOf(peers.values());
  }

  static String name(ClusterMember member) {
    return member.started() ? SafeText.of(member.name()) : Long.toHexString(member.id());
  }

  static String peerUrls(ClusterMember member) {
    return "The peer URLs of %s are %s."
        .formatted(
            name(member),
            member.peerUrls().isEmpty()
                ? "not known"
                : SafeText.of(String.join(", ", member.peerUrls())));
  }

  private Finding neverStarted(ClusterMember member, List<MemberCheckup> members) {
    String id = name(member);
    return new Finding(
        Severity.WARNING,
        Kind.NEVER_STARTED,
        id,
        "Member " + id + " was added, but has never started.",
        List.of(peerUrls(member) + (member.isLearner() ? "" : " It counts towards the quorum.")),
        members.stream().anyMatch(other -> other.last().hasLeader())
            ? next.change("member remove " + id, "unless you are about to start it")
            : next.after("you have started it; it cannot be removed without a leader"));
  }

  private Finding unreachable(MemberCheckup member, List<MemberCheckup> members) {
    String cause =
        member.endpoint().isEmpty()
            ? "It has published no client URL."
            : "%s: %s.".formatted(SafeText.of(member.endpoint()), member.last().problem());
    // A member that stopped during the checkup has sent messages until then.
    if (!member.first().responded() && members.stream().anyMatch(one -> one.hearsFrom(member))) {
      return new Finding(
          Severity.WARNING,
          Kind.CLIENT_URL,
          member.name(),
          member.name() + " runs, but does not respond at its client URL from here.",
          List.of(cause, "Other members receive its Raft messages."),
          next.doctorAt(
              members.stream().filter(one -> one.last().responded()).toList(),
              " --cluster=false",
              "if its clients cannot reach it either, correct its --advertise-client-urls"));
    }
    return new Finding(
        Severity.criticalIf(!member.member().isLearner()),
        Kind.MEMBER_DOWN,
        member.name(),
        member.name() + " does not respond.",
        List.of(cause),
        next.after("you have read the log of " + member.name() + ", and started it if it is down"));
  }

  private Optional<Finding> disconnected(ClusterMember peer, List<MemberCheckup> members) {
    List<MemberCheckup> without =
        members.stream()
            .filter(one -> one.id() != 0 && one.last().lacksConnectionTo(peer.id()))
            .toList();
    if (without.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.criticalIf(!peer.isLearner()),
            Kind.PEER_DOWN,
            name(peer),
            "%s is down, or cut off from %s.".formatted(name(peer), ConsensusRules.names(without)),
            List.of("It was not asked, but is not among their active peers.", peerUrls(peer)),
            next.after("you have started " + name(peer) + ", or made its peer URLs reachable")));
  }

  /// Two followers need their connection only at the next election, so nothing else shows this.
  private Optional<Finding> brokenLinks(List<MemberCheckup> members) {
    List<MemberCheckup> running =
        members.stream().filter(one -> one.id() != 0 && one.last().hasLeader()).toList();
    List<String> evidence = new ArrayList<>();
    for (MemberCheckup from : running) {
      for (MemberCheckup to : running) {
        if (from.id() != to.id()
            && from.first().lacksConnectionTo(to.id())
            && from.last().lacksConnectionTo(to.id())) {
          evidence.add(
              "%s has no connection to %s. %s"
                  .formatted(from.name(), to.name(), peerUrls(to.member())));
        }
      }
    }
    return Finding.ifAny(
        Severity.WARNING,
        Kind.BROKEN_LINK,
        "",
        "Some members cannot reach each other, so the next election may fail.",
        evidence,
        next.after("you have made those peer URLs reachable; the logs name the error"));
  }

  private Optional<Finding> slowLinks(List<MemberCheckup> members) {
    List<String> evidence = new ArrayList<>();
    for (MemberCheckup member : members) {
      for (ClusterMember peer : member.peers()) {
        Map<String, String> link = Map.of("To", Long.toHexString(peer.id()));
        Buckets trips = member.recorded(ROUND_TRIPS, link);
        Buckets ever = member.last().metrics().buckets(ROUND_TRIPS, link);
        boolean mostAreSlow =
            trips.countAbove(SLOW_ROUND_TRIP_SECONDS) > trips.total() / 2
                && ever.countAbove(SLOW_ROUND_TRIP_SECONDS) >= MIN_SLOW_ROUND_TRIPS;
        if (mostAreSlow || member.hasSlowTail(trips, SLOW_ROUND_TRIP_SECONDS)) {
          evidence.add(
              member.describeTail(
                  trips, "round trips from " + member.name() + " to " + name(peer)));
        }
      }
    }
    return Finding.ifAny(
        Severity.WARNING,
        Kind.SLOW_LINK,
        "",
        "Messages between members are slow.",
        evidence,
        "ss -tin  # on those machines: if rtt is high, repair the network; if not, they lack CPU");
  }
}

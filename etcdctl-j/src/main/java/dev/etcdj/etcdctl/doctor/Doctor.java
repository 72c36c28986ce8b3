package dev.etcdj.etcdctl.doctor;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads all members and applies the rules.
public final class Doctor {
  /// The default time between the two samples of a member.
  public static final Duration WINDOW = Duration.ofSeconds(3);

  private Doctor() {}

  /// A diagnosis with the readings behind it.
  ///
  /// @param metrics the text of each member's metrics, in the order of `checkups`
  record Examination(Diagnosis diagnosis, List<MemberCheckup> checkups, List<String> metrics) {}

  /// Observes the members for `window`, and returns what is wrong. It changes no data, but adds a
  /// few entries a second to the Raft log. Members that do not respond are findings, not errors.
  public static Diagnosis examine(
      ClusterInspector cluster, Duration window, CommandLines commands) {
    return examineFully(cluster, window, commands).diagnosis();
  }

  static Examination examineFully(
      ClusterInspector cluster, Duration window, CommandLines commands) {
    List<String> notes = new ArrayList<>();
    List<MemberInspector> members;
    try {
      members = withUnlistedEndpoints(cluster, notes);
    } catch (EtcdException e) {
      members = cluster.endpoints();
      notes.add(
          "Only the given endpoints were asked, because none sent the member list: %s."
              .formatted(SafeText.of(ErrorText.of(e))));
    }
    Map<MemberInspector, CheckupReader> readers = new LinkedHashMap<>();
    members.forEach(member -> readers.put(member, new CheckupReader(member)));
    List<CheckupReader> inOrder = List.copyOf(readers.values());
    List<MemberCheckup> checkups = new ArrayList<>();
    ClusterInspector.ask(
            members, member -> Objects.requireNonNull(readers.get(member)).read(window))
        .forEach(reply -> checkups.add(reply.get()));
    Instant now = Instant.now();
    boolean needsRoot =
        inOrder.stream().flatMap(one -> one.failures().values().stream()).anyMatch(Reply::isDenied);
    NextSteps next = new NextSteps(commands, checkups, needsRoot);
    new SpaceRules(next)
        .needingUsage(checkups, now)
        .map(checkups::indexOf)
        .ifPresent(at -> checkups.set(at, inOrder.get(at).withUsage(checkups.get(at))));
    notes.addAll(Notes.of(checkups, inOrder, now));
    List<String> examined =
        checkups.stream().filter(MemberCheckup::hasStatus).map(MemberCheckup::name).toList();
    return new Examination(
        new Diagnosis(examined, findings(checkups, now, next), notes),
        checkups,
        inOrder.stream().map(CheckupReader::metricsText).toList());
  }

  /// The member list comes from one endpoint, and another may belong to a different cluster.
  private static List<MemberInspector> withUnlistedEndpoints(
      ClusterInspector cluster, List<String> notes) {
    List<MemberInspector> members = new ArrayList<>(cluster.members());
    List<MemberInspector> unlisted =
        cluster.endpoints().stream()
            .filter(
                given ->
                    members.stream().noneMatch(one -> one.endpoint().endsWith(given.endpoint())))
            .toList();
    List<Reply<StatusResponse>> replies = ClusterInspector.ask(unlisted, MemberInspector::status);
    for (Reply<StatusResponse> reply : replies) {
      if (reply.isOk()
          && members.stream().noneMatch(one -> one.id() == reply.get().header().memberId())) {
        members.add(reply.member());
      }
    }
    notes.addAll(Reply.missing("status", replies));
    return members;
  }

  /// Applies all rules, and returns the worst finding first. [PastFindings] calls it too.
  static List<Finding> findings(List<MemberCheckup> members, Instant now, NextSteps next) {
    ConsensusRules consensus = new ConsensusRules(next);
    Optional<Finding> mixed = consensus.differentClusters(members);
    if (mixed.isPresent()) {
      // The command of any other finding, such as a compaction, could reach the wrong cluster.
      return Stream.concat(mixed.stream(), consensus.secondCluster(members).stream()).toList();
    }
    List<Finding> findings = new ArrayList<>(new DiskRules(next).check(members));
    findings.addAll(consensus.check(members, !findings.isEmpty()));
    findings.addAll(new PeerRules(next).check(members));
    findings.addAll(new LoadRules(next).check(members, List.copyOf(findings)));
    findings.addAll(new TrafficRules(next).check(members));
    findings.addAll(new AccessRules(next).check(members));
    findings.addAll(new SpaceRules(next).check(members, now));
    findings.addAll(new PrefixQuotaRules(next).check(members));
    findings.addAll(new BackupRules(next).check(members));
    findings.addAll(new SetupRules(next).check(members, now));
    findings.addAll(new ErrorRules(next).check(members, List.copyOf(findings)));
    return findings.stream().sorted(Finding.WORST_FIRST).toList();
  }
}

package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Reads all members and applies the rules.
public final class Doctor {
  /// The default time between the two samples of a member.
  public static final Duration WINDOW = Duration.ofSeconds(3);

  /// What cannot be checked without each detail.
  private static final List<Map.Entry<Detail<?>, String>> SUBJECTS =
      List.of(
          Map.entry(Detail.DESCRIPTION, "most settings, clocks, peer and CA certificates"),
          Map.entry(Detail.QUOTAS, "prefix quotas"),
          Map.entry(Detail.WATCHES, "watch streams"),
          Map.entry(Detail.CLIENTS_BY_REQUESTS, "busy clients and keys"),
          Map.entry(Detail.USAGE, "usage by prefix"));

  private Doctor() {}

  /// A diagnosis with the readings behind it.
  ///
  /// @param metrics the text of each member's metrics, in the order of `checkups`
  record Examination(Diagnosis diagnosis, List<MemberCheckup> checkups, List<String> metrics) {}

  /// Observes the members for `window`, and returns what is wrong. It changes no data, but adds a
  /// few entries a second to the Raft log. Members that do not respond are findings, not errors.
  public static Diagnosis examine(ClusterInspector cluster, Duration window) {
    return examineFully(cluster, window).diagnosis();
  }

  static Examination examineFully(ClusterInspector cluster, Duration window) {
    List<String> notes = new ArrayList<>();
    List<MemberInspector> members;
    try {
      members = cluster.members();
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
    SpaceRules.needingUsage(checkups, now)
        .map(checkups::indexOf)
        .ifPresent(at -> checkups.set(at, inOrder.get(at).withUsage(checkups.get(at))));
    SetupRules.revisionNote(checkups).ifPresent(notes::add);
    notes.addAll(notChecked(checkups, inOrder));
    List<String> examined =
        checkups.stream().filter(MemberCheckup::hasStatus).map(MemberCheckup::name).toList();
    return new Examination(
        new Diagnosis(examined, findings(checkups, now), notes),
        checkups,
        inOrder.stream().map(CheckupReader::metricsText).toList());
  }

  /// Applies all rules, and returns the worst finding first.
  static List<Finding> findings(List<MemberCheckup> members, Instant now) {
    List<Finding> findings = new ArrayList<>(DiskRules.check(members));
    findings.addAll(ConsensusRules.check(members, !findings.isEmpty()));
    findings.addAll(LoadRules.check(members, List.copyOf(findings)));
    findings.addAll(SpaceRules.check(members, now));
    findings.addAll(SetupRules.check(members, now));
    return findings.stream().sorted(Finding.WORST_FIRST).toList();
  }

  private static List<String> notChecked(
      List<MemberCheckup> checkups, List<CheckupReader> readers) {
    List<String> notes = new ArrayList<>();
    Map<String, Set<String>> members = new LinkedHashMap<>();
    Map<String, Set<String>> subjects = new LinkedHashMap<>();
    for (int i = 0; i < checkups.size(); i++) {
      MemberCheckup checkup = checkups.get(i);
      if (checkup.last().responded() && !checkup.last().problem().isEmpty()) {
        notes.add(
            "Most checks were skipped on %s, which sent no %s: %s."
                .formatted(
                    checkup.name(),
                    checkup.hasStatus() ? "metrics" : "status",
                    checkup.last().problem()));
      }
      for (Map.Entry<Detail<?>, String> subject : SUBJECTS) {
        Reply<?> failure = readers.get(i).failures().get(subject.getKey());
        if (failure != null && checkup.hasStatus()) {
          String cause = failure.isDenied() ? "only root may read them" : failure.problem();
          members.computeIfAbsent(cause, _ -> new LinkedHashSet<>()).add(checkup.name());
          subjects.computeIfAbsent(cause, _ -> new LinkedHashSet<>()).add(subject.getValue());
        }
      }
    }
    subjects.forEach(
        (cause, missing) ->
            notes.add(
                "Not checked on %s: %s. Cause: %s."
                    .formatted(
                        String.join(", ", members.getOrDefault(cause, Set.of())),
                        String.join(", ", missing),
                        cause)));
    return notes;
  }
}

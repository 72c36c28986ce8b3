package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Says what the rules could not judge, so that their silence is not mistaken for health. It
/// also names the replicas.
final class Notes {
  /// What cannot be checked without each detail.
  private static final List<Map.Entry<Detail<?>, String>> SUBJECTS =
      List.of(
          Map.entry(Detail.DESCRIPTION, "most settings, clocks, peer and CA certificates"),
          Map.entry(Detail.BACKUP, "the backup"),
          Map.entry(Detail.QUOTAS, "prefix quotas"),
          Map.entry(Detail.WATCHES, "watch streams"),
          Map.entry(Detail.CLIENTS_BY_REQUESTS, "busy clients and keys"),
          Map.entry(Detail.USAGE, "usage by prefix"));

  /// Counters of losses that outlast their cause, or whose alerts do.
  private static final List<Map.Entry<String, String>> TOTALS =
      List.of(
          Map.entry(ErrorRules.AUDIT_DROPPED, "audit lines that it dropped"),
          Map.entry(BackupRules.BREAKS, "times that it found the backup damaged"),
          Map.entry(ConsensusRules.TRANSFERS, "leader transfers because of its disk"),
          Map.entry(
              "etcdj_server_effects_different_total", "differences that it found between members"));

  private Notes() {}

  static List<String> of(List<MemberCheckup> checkups, List<CheckupReader> readers, Instant now) {
    List<String> notes = new ArrayList<>(of(checkups, now));
    notes.addAll(notChecked(checkups, readers));
    return notes;
  }

  /// Returns the notes that follow from the readings alone.
  static List<String> of(List<MemberCheckup> members, Instant now) {
    List<String> notes = new ArrayList<>();
    SetupRules.revisionNote(members).ifPresent(notes::add);
    SpaceRules.compactionNote(members, now).ifPresent(notes::add);
    List<String> others = PeerRules.notAsked(members).stream().map(PeerRules::name).toList();
    if (!others.isEmpty()) {
      notes.add("These members were not asked: " + String.join(", ", others) + ".");
    }
    members.stream().filter(MemberCheckup::hasStatus).forEach(one -> notes.addAll(about(one)));
    return notes;
  }

  private static List<String> about(MemberCheckup member) {
    List<String> notes = new ArrayList<>();
    String name = member.name();
    if (member.metric("etcdj_server_is_replica") > 0) {
      String lag = Units.seconds(member.metric(ConsensusRules.REPLICA_LAG));
      notes.add("%s is a replica, and lags by %s.".formatted(name, lag));
    }
    if (member.last().hasMetrics() && !member.hasChanges()) {
      notes.add(
          "Rates and latencies are not known for "
              + name
              + ", which restarted or sent its metrics only once.");
    }
    if (member.last().hasLeader()
        && !member.isLearner()
        && member.probes().equals(MemberCheckup.Probes.NONE)) {
      notes.add("It is not known whether " + name + " commits: it refused to list the alarms.");
    }
    if (SpaceRules.quotaBytes(member) == 0) {
      notes.add("The quota of " + name + " is not known, so its space was not checked.");
    }
    if (DiskRules.commitsWithoutFsync(member)) {
      notes.add(
          "The disk of "
              + name
              + " was not checked: it commits without fsync, as with --unsafe-no-fsync.");
    }
    for (Map.Entry<String, String> total : TOTALS) {
      long count = Math.round(member.metric(total.getKey()));
      if (count > 0) {
        notes.add(
            "Since %s started, the number of %s is %s."
                .formatted(name, total.getValue(), Units.count(count)));
      }
    }
    return notes;
  }

  private static boolean hasNoBackup(Detail<?> detail, Reply<?> failure) {
    EtcdException error = failure.error();
    return detail.equals(Detail.BACKUP)
        && (failure.isUnsupported()
            || (error != null && error.code() == RpcError.Code.FAILED_PRECONDITION));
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
        if (failure != null && checkup.hasStatus() && !hasNoBackup(subject.getKey(), failure)) {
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

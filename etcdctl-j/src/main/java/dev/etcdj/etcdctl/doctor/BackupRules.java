package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Finds a continuous backup that is stale, damaged, or another cluster's.
final class BackupRules {
  static final String BREAKS = "etcdj_backup_breaks_total";

  /// As the alert `etcdjBackupOld`.
  private static final long STALE_MILLIS = 60_000;

  private final NextSteps next;

  BackupRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> members) {
    List<Finding> findings = new ArrayList<>();
    backup(members).ifPresent(findings::add);
    members.forEach(member -> damaged(member).ifPresent(findings::add));
    return findings;
  }

  private Optional<Finding> damaged(MemberCheckup member) {
    return Finding.ifAny(
        Severity.WARNING,
        Kind.BACKUP_DAMAGED,
        member.name(),
        member.name() + " found objects of the backup missing or damaged.",
        member.counted(BREAKS, "the number of such cases rose by %s"),
        next.change(
            "backup snapshot", "find what deletes or changes objects; older states may be lost"));
  }

  /// The backup is good if any member says so; the others may only not have heard of it.
  private Optional<Finding> backup(List<MemberCheckup> members) {
    if (members.stream().anyMatch(one -> one.get(Detail.BACKUP).getState().equals("healthy"))) {
      return Optional.empty();
    }
    return members.stream()
        .filter(one -> one.has(Detail.BACKUP) && !isStarting(one.get(Detail.BACKUP)))
        .min(Comparator.comparingLong(one -> one.get(Detail.BACKUP).getAgeMillis()))
        .map(this::stale);
  }

  private static boolean isStarting(BackupResponse backup) {
    boolean noSnapshotYet = backup.getState().equals("unrestorable") && backup.getRevision() == 0;
    return (backup.getState().equals("waiting") || noSnapshotYet)
        && backup.getAgeMillis() < STALE_MILLIS;
  }

  private Finding stale(MemberCheckup member) {
    BackupResponse backup = member.get(Detail.BACKUP);
    List<String> evidence = new ArrayList<>();
    evidence.add(
        SafeText.of(
            "%s reports the state %s: %s."
                .formatted(member.name(), backup.getState(), backup.getReason())));
    if (!backup.getRemedy().isEmpty()) {
      evidence.add(SafeText.of("Its remedy: " + backup.getRemedy() + "."));
    }
    boolean hasState = backup.getRevision() != 0;
    return new Finding(
        Severity.criticalIf(!hasState || backup.getAgeMillis() >= STALE_MILLIS),
        backup.getState().equals("refused") ? Kind.BACKUP_REFUSED : Kind.BACKUP_STALE,
        "",
        hasState
            ? "The backup is stale: a restore would lose the writes of the last %s."
                .formatted(Units.seconds(backup.getAgeMillis() / 1e3))
            : "The members know no state that can be restored from the backup.",
        evidence,
        // The member advises a claim only if no other cluster uploads.
        backup.getRemedy().contains("backup claim")
            ? next.change(
                "backup claim",
                "only if this cluster is to replace the other one, which then stops")
            : next.after("you have applied that remedy"));
  }
}

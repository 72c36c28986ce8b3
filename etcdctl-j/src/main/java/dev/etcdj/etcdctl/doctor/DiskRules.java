package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.text.Units;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Finds disks that were slow or stalled during the checkup.
///
/// A busy CPU also lengthens some fsyncs, so the rules look at most of the fsyncs or most of the
/// time, with limits that are bounds of the histograms' buckets. Only a long checkup also judges
/// the 99th percentile.
final class DiskRules {
  private static final String FSYNCS = "etcd_disk_wal_fsync_duration_seconds";
  private static final String COMMITS = "etcd_disk_backend_commit_duration_seconds";

  private static final double SLOW_FSYNC_SECONDS = 0.032;
  private static final double VERY_SLOW_FSYNC_SECONDS = 0.256;
  private static final double SLOW_COMMIT_SECONDS = 1.024;

  /// One such fsync can cost a leader its role.
  private static final double LONG_FSYNC_SECONDS = 1.024;

  private static final double STALL_SECONDS = 2;

  /// As the alerts `etcdHighFsyncDurations` and `etcdHighCommitDurations`.
  private static final double FSYNC_P99_SECONDS = 0.5;

  private static final double COMMIT_P99_SECONDS = 0.25;

  /// Fewer fsyncs have no meaningful median.
  private static final int MIN_FSYNCS = 3;

  private final NextSteps next;

  DiskRules(NextSteps next) {
    this.next = next;
  }

  private record Symptom(Kind kind, Severity severity, String state, List<String> evidence) {}

  List<Finding> check(List<MemberCheckup> members) {
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      symptom(member, members)
          .ifPresent(
              symptom ->
                  findings.add(
                      new Finding(
                          symptom.severity,
                          symptom.kind,
                          member.name(),
                          "The disk of %s%s is %s."
                              .formatted(
                                  member.name(),
                                  member.isLeader() ? ", the leader," : "",
                                  symptom.state),
                          symptom.evidence,
                          remedy(member, members))));
    }
    return findings;
  }

  private static Optional<Symptom> symptom(MemberCheckup member, List<MemberCheckup> members) {
    return stalled(member, members).or(() -> slowWal(member, members)).or(() -> slowStore(member));
  }

  /// An fsync that has not returned is in no histogram yet.
  private static Optional<Symptom> stalled(MemberCheckup member, List<MemberCheckup> members) {
    double waited = member.metric("etcdj_disk_wal_stall_seconds");
    if (waited < STALL_SECONDS) {
      return member.probes().passive() ? Optional.empty() : withoutFsyncs(member, members);
    }
    String evidence = "It has waited for a WAL fsync for " + Units.seconds(waited) + ".";
    return Optional.of(
        new Symptom(Kind.STALLED_WAL, Severity.CRITICAL, "stalled", List.of(evidence)));
  }

  /// etcd does not report a stall, but the probes of a checkup must cause fsyncs.
  private static Optional<Symptom> withoutFsyncs(
      MemberCheckup member, List<MemberCheckup> members) {
    boolean hadEntries =
        member.isLeader()
            ? member.probes().timedOut() > 0 || member.probes().committed() >= MIN_FSYNCS
            : members.stream()
                .anyMatch(other -> other.isLeader() && other.probes().committed() >= MIN_FSYNCS);
    boolean installsSnapshot =
        member.metric("etcd_network_snapshot_receive_inflights_total") > 0
            || member.metric("etcd_server_snapshot_apply_in_progress_total") > 0;
    // etcd-j responds to heartbeats during an fsync, so its silence points to the network.
    boolean isSilent =
        member.isEtcdJ()
            && !member.isLeader()
            && members.stream()
                .anyMatch(one -> one.isLeader() && one.hasChanges() && !one.hearsFrom(member));
    // With --unsafe-no-fsync, etcd-j never syncs, and etcd only while it creates its WAL.
    if (!hadEntries
        || isSilent
        || commitsWithoutFsync(member)
        || installsSnapshot
        || !member.hasChanges()
        || !member.first().hasLeader()
        || !member.last().hasLeader()
        || member.metric(FSYNCS + "_count") < (member.isEtcdJ() ? 1 : MIN_FSYNCS)
        || member.increase(FSYNCS + "_count") != 0) {
      return Optional.empty();
    }
    String evidence =
        "It completed no WAL fsync in the last %s, although the leader had new entries."
            .formatted(Units.seconds(member.seconds()));
    boolean gotEntries =
        member.isLeader() || member.increase("etcd_server_proposals_committed_total") > 0;
    String state = gotEntries ? "stalled" : "stalled, or the leader's entries do not reach it";
    return Optional.of(new Symptom(Kind.STALLED_WAL, Severity.CRITICAL, state, List.of(evidence)));
  }

  /// etcd does not report `--unsafe-no-fsync`, but an fsync that hangs would stop its Raft loop.
  static boolean commitsWithoutFsync(MemberCheckup member) {
    return !member.isEtcdJ()
        && member.hasChanges()
        && member.probes().committed() > 1
        && member.increase(FSYNCS + "_count") == 0;
  }

  private static Optional<Symptom> slowTail(
      MemberCheckup member, Kind kind, Buckets recorded, double limitSeconds, String what) {
    return member.hasSlowTail(recorded, limitSeconds)
        ? Optional.of(
            new Symptom(
                kind,
                Severity.WARNING,
                "slow at times",
                List.of(member.describeTail(recorded, what))))
        : Optional.empty();
  }

  private static Optional<Symptom> slowWal(MemberCheckup member, List<MemberCheckup> members) {
    Buckets fsyncs = member.recorded(FSYNCS);
    double slow = fsyncs.countAbove(SLOW_FSYNC_SECONDS);
    double verySlowSeconds = fsyncs.sumAbove(VERY_SLOW_FSYNC_SECONDS);
    boolean mostAreSlow =
        slow > fsyncs.total() / 2 && (fsyncs.total() >= MIN_FSYNCS || verySlowSeconds > 0);
    boolean mostlyBlocked = verySlowSeconds >= Math.max(1, member.seconds() / 2);
    if (!mostAreSlow && !mostlyBlocked && fsyncs.countAbove(LONG_FSYNC_SECONDS) == 0) {
      return slowTail(member, Kind.SLOW_WAL, fsyncs, FSYNC_P99_SECONDS, "WAL fsyncs");
    }
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "In the last %s, %d of its %d WAL fsyncs took over %s; the mean was %s."
            .formatted(
                Units.seconds(member.seconds()),
                (long) slow,
                (long) fsyncs.total(),
                Units.seconds(SLOW_FSYNC_SECONDS),
                Units.seconds(mean(member, FSYNCS))));
    double earlier = member.first().metrics().sum(FSYNCS + "_count");
    if (earlier > 0) {
      evidence.add(
          "From its start until then, the mean was %s."
              .formatted(Units.seconds(member.first().metrics().sum(FSYNCS + "_sum") / earlier)));
    }
    List<String> others =
        members.stream()
            .filter(other -> !other.equals(member) && other.increase(FSYNCS + "_count") > 0)
            .map(other -> Units.seconds(mean(other, FSYNCS)) + " on " + other.name())
            .toList();
    if (!others.isEmpty()) {
      evidence.add("In the same time, the mean was " + String.join(", ", others) + ".");
    }
    boolean critical = mostlyBlocked || mean(member, FSYNCS) > VERY_SLOW_FSYNC_SECONDS;
    return Optional.of(new Symptom(Kind.SLOW_WAL, Severity.criticalIf(critical), "slow", evidence));
  }

  /// The store may be on another disk than the WAL.
  private static Optional<Symptom> slowStore(MemberCheckup member) {
    Buckets commits = member.recorded(COMMITS);
    if (commits.sumAbove(SLOW_COMMIT_SECONDS) < member.seconds() / 2) {
      return slowTail(member, Kind.SLOW_STORE, commits, COMMIT_P99_SECONDS, "store commits");
    }
    String evidence =
        "In the last %s, %d commits of its store took over a second; the mean was %s."
            .formatted(
                Units.seconds(member.seconds()),
                (long) commits.countAbove(SLOW_COMMIT_SECONDS),
                Units.seconds(mean(member, COMMITS)));
    return Optional.of(new Symptom(Kind.SLOW_STORE, Severity.WARNING, "slow", List.of(evidence)));
  }

  private static double mean(MemberCheckup member, String histogram) {
    return member.increase(histogram + "_sum") / Math.max(1, member.increase(histogram + "_count"));
  }

  private String remedy(MemberCheckup member, List<MemberCheckup> members) {
    return members.stream()
        .filter(other -> member.isLeader() && other.hasStatus() && !other.status().isLearner())
        .filter(other -> other.hasChanges() && other.probes().committed() > 0)
        .filter(other -> symptom(other, members).isEmpty())
        .findFirst()
        .map(
            better ->
                next.on(
                    List.of(member),
                    "move-leader " + Long.toHexString(better.id()),
                    "to " + better.name() + "; then check the disk"))
        .orElse(onItsMachine(member));
  }

  static String onItsMachine(MemberCheckup member) {
    return "vmstat 1 3  # on the machine of %s; stop what else uses its disk, or use a faster one"
        .formatted(member.name());
  }
}

package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Finds disks that were slow or stalled during the checkup.
///
/// A busy CPU also lengthens some fsyncs, so the rules look at most of the fsyncs or most of the
/// time, and not at a high percentile. The limits are bounds of the histograms' buckets.
final class DiskRules {
  private static final String FSYNCS = "etcd_disk_wal_fsync_duration_seconds";
  private static final String COMMITS = "etcd_disk_backend_commit_duration_seconds";

  private static final double SLOW_FSYNC_SECONDS = 0.032;
  private static final double VERY_SLOW_FSYNC_SECONDS = 0.256;
  private static final double SLOW_COMMIT_SECONDS = 1.024;

  /// Fewer fsyncs have no meaningful median.
  private static final int MIN_FSYNCS = 3;

  private DiskRules() {}

  private record Symptom(Severity severity, String state, List<String> evidence) {}

  static List<Finding> check(List<MemberCheckup> members) {
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      symptom(member, members)
          .ifPresent(
              symptom ->
                  findings.add(
                      new Finding(
                          symptom.severity,
                          Check.SLOW_DISK,
                          member.name(),
                          "The disk of %s%s is %s."
                              .formatted(
                                  member.name(),
                                  member.isLeader() ? ", the leader," : "",
                                  symptom.state),
                          symptom.evidence,
                          next(member, members))));
    }
    return findings;
  }

  private static Optional<Symptom> symptom(MemberCheckup member, List<MemberCheckup> members) {
    return stalled(member, members).or(() -> slowWal(member, members)).or(() -> slowStore(member));
  }

  /// An fsync that has not returned is in no histogram yet.
  private static Optional<Symptom> stalled(MemberCheckup member, List<MemberCheckup> members) {
    boolean hadEntries =
        member.isLeader()
            ? member.probes().timedOut() > 0 || member.probes().committed() >= MIN_FSYNCS
            : members.stream()
                .anyMatch(other -> other.isLeader() && other.probes().committed() >= MIN_FSYNCS);
    boolean installsSnapshot =
        member.metric("etcd_network_snapshot_receive_inflights_total") > 0
            || member.metric("etcd_server_snapshot_apply_in_progress_total") > 0;
    // A member that has never synced runs with --unsafe-no-fsync.
    if (!hadEntries
        || installsSnapshot
        || !member.hasChanges()
        || !member.first().hasLeader()
        || !member.last().hasLeader()
        || member.metric(FSYNCS + "_count") == 0
        || member.increase(FSYNCS + "_count") != 0) {
      return Optional.empty();
    }
    String evidence =
        "It completed no WAL fsync in the last %s, although the leader had new entries."
            .formatted(Units.seconds(member.seconds()));
    return Optional.of(new Symptom(Severity.CRITICAL, "stalled", List.of(evidence)));
  }

  private static Optional<Symptom> slowWal(MemberCheckup member, List<MemberCheckup> members) {
    Buckets fsyncs = member.recorded(FSYNCS);
    double slow = fsyncs.countAbove(SLOW_FSYNC_SECONDS);
    double verySlowSeconds = fsyncs.sumAbove(VERY_SLOW_FSYNC_SECONDS);
    boolean mostAreSlow =
        slow > fsyncs.total() / 2 && (fsyncs.total() >= MIN_FSYNCS || verySlowSeconds > 0);
    boolean mostlyBlocked = verySlowSeconds >= Math.max(1, member.seconds() / 2);
    if (!mostAreSlow && !mostlyBlocked) {
      return Optional.empty();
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
    return Optional.of(new Symptom(Severity.criticalIf(critical), "slow", evidence));
  }

  /// The store may be on another disk than the WAL.
  private static Optional<Symptom> slowStore(MemberCheckup member) {
    Buckets commits = member.recorded(COMMITS);
    if (commits.sumAbove(SLOW_COMMIT_SECONDS) < member.seconds() / 2) {
      return Optional.empty();
    }
    String evidence =
        "In the last %s, %d commits of its store took over a second; the mean was %s."
            .formatted(
                Units.seconds(member.seconds()),
                (long) commits.countAbove(SLOW_COMMIT_SECONDS),
                Units.seconds(mean(member, COMMITS)));
    return Optional.of(new Symptom(Severity.WARNING, "slow", List.of(evidence)));
  }

  private static double mean(MemberCheckup member, String histogram) {
    return member.increase(histogram + "_sum") / Math.max(1, member.increase(histogram + "_count"));
  }

  private static String next(MemberCheckup member, List<MemberCheckup> members) {
    return members.stream()
        .filter(other -> member.isLeader() && other.hasStatus() && !other.status().isLearner())
        .filter(other -> other.probes().committed() > 0 && symptom(other, members).isEmpty())
        .findFirst()
        .map(
            better ->
                "etcdctl-j --endpoints=%s move-leader %x  # to %s; then check the disk"
                    .formatted(
                        SafeText.shellWord(member.endpoint()),
                        better.status().header().memberId(),
                        better.name()))
        .orElse("iostat -x 1  # on the machine of " + member.name());
  }
}

package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// What is wrong with the continuous backup. `doctor` applies this rule to the members' present
/// status, and the history to each recorded one.
///
/// @param member the one that knows the newest state
public record BackupProblem(String member, BackupResponse status) {
  /// As the alert `etcdjBackupOld`.
  private static final long STALE_MILLIS = 60_000;

  /// The backup is good if any member says so; the others may only not have heard of it.
  ///
  /// @param statuses of one time, each with its member's name
  public static Optional<BackupProblem> of(List<Map.Entry<String, BackupResponse>> statuses) {
    if (statuses.stream().anyMatch(one -> one.getValue().getState().equals("healthy"))) {
      return Optional.empty();
    }
    return statuses.stream()
        .map(one -> new BackupProblem(one.getKey(), one.getValue()))
        .filter(problem -> !problem.isStarting())
        .min(Comparator.comparingLong(problem -> problem.status.getAgeMillis()));
  }

  /// Applies the rule at the time of each sample.
  static void check(ClusterHistory history, Episodes episodes) {
    Map<String, NavigableMap<Long, HistorySample>> members = new TreeMap<>();
    for (MemberHistory member : history.members()) {
      member.samples().stream()
          .filter(HistorySample::hasBackup)
          .forEach(
              sample ->
                  members
                      .computeIfAbsent(member.name(), _ -> new TreeMap<>())
                      .put(sample.getTimeMillis(), sample));
    }
    long latest =
        history.members().stream()
            .flatMap(member -> member.samples().stream())
            .mapToLong(HistorySample::getTimeMillis)
            .max()
            .orElse(0);
    for (NavigableMap<Long, HistorySample> samples : members.values()) {
      samples.forEach(
          (time, sample) ->
              of(statusesDuring(sample, members))
                  .ifPresent(
                      problem ->
                          episodes.add(
                              "",
                              problem.status.getAgeMillis(),
                              problem.entry(sample).notOverIf(time == latest))));
    }
  }

  private static List<Map.Entry<String, BackupResponse>> statusesDuring(
      HistorySample sample, Map<String, NavigableMap<Long, HistorySample>> members) {
    List<Map.Entry<String, BackupResponse>> statuses = new ArrayList<>();
    members.forEach(
        (name, samples) -> {
          Map.Entry<Long, HistorySample> last = samples.floorEntry(sample.getTimeMillis());
          if (last != null && sample.getTimeMillis() - last.getKey() <= Episodes.GAP.toMillis()) {
            statuses.add(Map.entry(name, last.getValue().getBackup()));
          }
        });
    return statuses;
  }

  private TimelineEntry entry(HistorySample sample) {
    long end = sample.getTimeMillis();
    String summary =
        status.getRevision() == 0
            ? "The members knew no state that could be restored from the backup."
            : "The backup was stale: a restore would have lost the writes of %s."
                .formatted(Units.seconds(status.getAgeMillis() / 1e3));
    String evidence =
        "%s reported the state %s: %s.".formatted(member, status.getState(), status.getReason());
    return TimelineEntry.lasting(
            TimelineEntry.Kind.BACKUP, "", end - sample.getDurationMillis(), end, summary)
        .with(List.of(SafeText.of(evidence)), "backup status");
  }

  private boolean isStarting() {
    boolean noSnapshotYet = status.getState().equals("unrestorable") && status.getRevision() == 0;
    return (status.getState().equals("waiting") || noSnapshotYet)
        && status.getAgeMillis() < STALE_MILLIS;
  }

  public boolean isCritical() {
    return status.getRevision() == 0 || status.getAgeMillis() >= STALE_MILLIS;
  }
}

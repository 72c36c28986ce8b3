package dev.etcdj.etcdutl.command.undo;

import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.TimeFlag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.backup.BackupLocation;
import dev.etcdj.etcdutl.command.undo.UndoVersions.Extent;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.ScratchFolder;
import dev.etcdj.etcdutl.undo.KeyHistories;
import dev.etcdj.etcdutl.undo.LiveCluster;
import dev.etcdj.etcdutl.undo.RecentChanges;
import dev.etcdj.etcdutl.undo.RevisionTimes;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The flags of `undo` that choose the earlier state, and the reading of that state.
final class UndoSource {
  static final List<Flag> FLAGS =
      List.of(
          Flag.unsigned("revision", 0, "Go back to this revision"),
          Flag.text(
              "time",
              "",
              "Go back to this time: 15:04, 2026-01-02T15:04:05Z, the output of date, or 10m for ten minutes ago"),
          Flag.bool(
              "last-values",
              "Give each key that was deleted after --revision or --time its last value without a deletion mark"),
          Flag.unsigned(
              "through-revision",
              0,
              "With --last-values, take only the keys that were deleted up to this revision"),
          Flag.bool("other-cluster", "Accept a snapshot or a backup of another cluster"),
          Flag.text("since", "1h", "List a backup's changes from this time on, at least"),
          Flag.text(
              "snapshot-file",
              "",
              "Read the state from this snapshot, by default at its newest revision"),
          Flag.text("backup-url", "", "Read the state from this continuous backup"),
          Flag.unsigned(
              "timeline", 0, "Timeline of the backup (default: the newest that has the state)"));

  /// How far beyond its target a backup is replayed only to count the later writes.
  private static final Duration COUNTED = Duration.ofHours(1);

  final @Nullable Long revision;
  final @Nullable String time;
  final @Nullable Path snapshotFile;
  final @Nullable String backupUrl;
  final long timeline;
  final boolean takesLastValues;
  private final @Nullable Long throughRevision;
  private final boolean acceptsOtherCluster;
  private final String since;
  private final boolean hasSince;
  private final boolean hasBackupFlags;
  private Instant listStart = Instant.EPOCH;
  private final BackupLocation location;
  private @Nullable Instant instant;

  UndoSource(Arguments line) {
    revision = line.has("revision") ? line.number("revision") : null;
    time = line.has("time") ? line.text("time") : null;
    snapshotFile = line.has("snapshot-file") ? line.path("snapshot-file") : null;
    backupUrl = line.has("backup-url") ? line.text("backup-url") : null;
    location = new BackupLocation(line);
    hasBackupFlags =
        BackupLocation.ACCESS_FLAGS.stream().anyMatch(flag -> !line.text(flag.name()).isEmpty());
    timeline = line.number("timeline");
    takesLastValues = line.is("last-values");
    throughRevision = line.has("through-revision") ? line.number("through-revision") : null;
    acceptsOtherCluster = line.is("other-cluster");
    since = line.text("since");
    hasSince = line.has("since");
  }

  boolean hasPoint() {
    return revision != null || time != null;
  }

  boolean isGiven() {
    return hasPoint() || snapshotFile != null;
  }

  /// Checks the flags, and fixes what a duration means before a prompt or a connection takes time.
  void resolve(Instant now) {
    Failure.require(revision == null || time == null, "give either --revision or --time, not both");
    Failure.require(revision == null || revision > 0, "--revision must be at least 1");
    Failure.require(
        snapshotFile == null || backupUrl == null,
        "give either --snapshot-file or --backup-url, not both");
    Failure.require(
        snapshotFile == null || time == null,
        "a snapshot file has no times: leave out --time to use its newest revision");
    Failure.require(!takesLastValues || hasPoint(), "--last-values needs --time or --revision");
    Failure.require(
        throughRevision == null || takesLastValues, "--through-revision needs --last-values");
    Failure.require(
        throughRevision == null || throughRevision > (revision == null ? 0 : revision),
        "--through-revision must be above --revision");
    Failure.require(
        !acceptsOtherCluster || snapshotFile != null || backupUrl != null,
        "--other-cluster needs --backup-url or --snapshot-file");
    Failure.require(
        !hasSince || (backupUrl != null && !hasPoint()),
        "--since is for the list of a backup's changes; to go back, give --time");
    listStart = TimeFlag.parse("--since", since, now, ZoneId.systemDefault());
    Failure.require(backupUrl == null || !backupUrl.isEmpty(), "--backup-url is empty");
    Failure.require(
        backupUrl != null || (timeline == 0 && !hasBackupFlags),
        "--timeline and the other flags of a backup need --backup-url");
    if (time != null) {
      instant =
          TimeFlag.parse("--time", time, now, ZoneId.systemDefault())
              .truncatedTo(ChronoUnit.MILLIS);
      Failure.require(
          !instant.isAfter(now), "--time is in the future: this machine's time is " + now);
    }
  }

  /// Prints the latest writes and the largest deletes that the source has of the chosen keys.
  void list(CommandContext context, LiveCluster cluster, UndoKeys keys, Path scratchDir)
      throws IOException, ConfigException, OfflineException, InterruptedException {
    InstantSource clock = InstantSource.system();
    if (snapshotFile == null && backupUrl == null) {
      UndoReport.print(
          context.out,
          RecentChanges.of(cluster, keys.prefix(), keys::contains, clock),
          "For earlier changes, add --backup-url or --snapshot-file.");
      return;
    }
    var _ = cluster.header(keys.prefix());
    RecentChanges changes =
        new RecentChanges(
            acceptsOtherCluster
                ? new RevisionTimes(List.of(), clock.instant())
                : RevisionTimes.ofAny(cluster, clock));
    UndoVersions versions =
        new UndoVersions(
            context,
            (version, isWrite, when) -> {
              if (isWrite && keys.contains(version.key())) {
                changes.add(version, when);
              }
            });
    Extent extent;
    if (snapshotFile != null) {
      extent = versions.ofSnapshot(snapshotFile, new UndoReport(context, keys, false, 0));
    } else {
      try (Backup backup = location.open();
          ScratchFolder scratch = ScratchFolder.ofUndo(scratchDir)) {
        extent = versions.ofBackupSince(backup, timeline, listStart, scratch.path());
      }
    }
    requireOwn(cluster, extent);
    UndoReport.print(
        context.out,
        new RecentChanges.Summary(changes.finish(), extent.oldest() > 1 ? extent.oldest() : 0),
        snapshotFile == null
            ? "For earlier changes, try a larger --since."
            : "Earlier changes need an older snapshot or --backup-url.");
  }

  private void requireOwn(LiveCluster cluster, Extent extent) throws IOException {
    if (!acceptsOtherCluster && extent.isOfOtherMembers(cluster)) {
      throw new KeyHistories.OtherClusterException("it names none of this cluster's members");
    }
  }

  /// Prints which state the flags mean, and fills `keys` with the versions before and after it.
  void read(
      CommandContext context,
      LiveCluster cluster,
      KeyHistories keys,
      Path scratch,
      UndoReport report)
      throws IOException, ConfigException, OfflineException, InterruptedException {
    ResponseHeader header = cluster.header(keys.prefix());
    context.out.printf("Cluster %x is at revision %s.\n", header.clusterId(), header.revision());
    UndoVersions versions = new UndoVersions(context, (version, _, _) -> keys.add(version));
    long compacted = cluster.oldestRevision(keys.prefix());
    long chosen;
    Extent extent;
    boolean isOlderTimeline = false;
    if (snapshotFile != null) {
      extent = versions.ofSnapshot(snapshotFile, report);
      chosen = revision == null ? extent.newest() : revision;
      if (chosen < extent.oldest() || chosen > extent.newest()) {
        throw new IOException(
            "%s does not have revision %d: give a --revision from %d to %d"
                .formatted(snapshotFile, chosen, extent.oldest(), extent.newest()));
      }
      context.out.printf("Going back to revision %s of %s.\n", chosen, snapshotFile);
    } else if (backupUrl != null) {
      BackupRestore.Versions read;
      try (Backup backup = location.open()) {
        read = replay(backup, versions, scratch, compacted);
        LogHeader head = backup.newestHeader();
        isOlderTimeline = head != null && head.end().timeline() > read.target().timeline();
      }
      extent = new Extent(read.oldest(), read.newest(), read.members());
      chosen = read.target().revision();
      context.out.printf("Going back to %s of the backup.\n", read.target());
    } else {
      chosen = inHistory(context, cluster, header.revision());
      // An object may have got its deletion mark before the chosen revision.
      long base = takesLastValues ? Math.min(chosen, compacted) : chosen;
      keys.addState(cluster, base);
      extent = new Extent(base, base, Set.of());
    }
    requireOwn(cluster, extent);
    long end = extent.newest();
    // A recovery raises the revision by far, and marks the history as compacted up to there.
    boolean isBeforeRecovery = isOlderTimeline || compacted - end >= RecoveryRevision.BUMP;
    if (isBeforeRecovery) {
      end = ignoreDroppedWrites(context, keys, chosen, end);
    }
    if (!acceptsOtherCluster) {
      keys.requireSameWrites(extent.oldest(), extent.newest());
      if (addLaterChanges(context, cluster, keys, extent.newest()) && !isBeforeRecovery) {
        end = header.revision();
      }
    }
    choose(context, keys, chosen, extent.oldest());
    if (throughRevision != null) {
      endMistake(context, keys, throughRevision, end);
    }
  }

  /// No source records where a restore has left its history. So only the revisions that the
  /// operator has named are used.
  ///
  /// @return the last of them
  private long ignoreDroppedWrites(
      CommandContext context, KeyHistories keys, long chosen, long newest) {
    context.out.print(
        "The cluster was restored or recovered since. If that went back further, this state has writes that it dropped.\n");
    long named = Math.clamp(throughRevision == null ? chosen : throughRevision, chosen, newest);
    if (named < newest) {
      keys.ignore(named, newest);
      context.out.printf(
          "It may have dropped the source's revisions %s to %s. The plan takes no values from them%s.\n",
          named + 1, newest, takesLastValues ? ", unless --through-revision includes them" : "");
    }
    return named;
  }

  private static void endMistake(
      CommandContext context, KeyHistories keys, long last, long completeThrough) {
    long end = keys.endMistakeAt(last, completeThrough);
    if (end != Long.MAX_VALUE) {
      context.out.printf(
          "The keys that were deleted after revision %s%s stay deleted.\n",
          end, end > last ? ", when the deletion of the namespace ended," : "");
    }
  }

  private void choose(CommandContext context, KeyHistories keys, long chosen, long oldest)
      throws IOException {
    if (takesLastValues) {
      long after = keys.chooseLastValues(chosen);
      if (after < chosen && after < oldest) {
        throw new IOException(
            "the deletion of the namespace began before this history, which starts at revision %d: give --revision %d with --backup-url or an older --snapshot-file. Without --last-values, you get what was left"
                .formatted(oldest, after));
      }
      context.out.printf(
          "The keys that were deleted after revision %s%s get their last values.\n",
          after, after < chosen ? ", when the deletion of the namespace began," : "");
    } else {
      keys.chooseState(chosen);
    }
  }

  /// @return whether the cluster still had all of them
  private boolean addLaterChanges(
      CommandContext context, LiveCluster cluster, KeyHistories keys, long after)
      throws IOException, InterruptedException {
    try {
      long compacted = keys.addChanges(cluster, after);
      if (compacted > 0) {
        context.out.printf(
            "Revisions %s to %s are compacted, so the plan %s.\n",
            after + 1,
            compacted,
            takesLastValues
                ? "may have older values, and keys that were deleted earlier"
                : "does not count their writes");
      }
      return compacted == 0;
    } catch (IOException e) {
      if (takesLastValues) {
        throw e;
      }
      context.out.print("The plan does not count all later writes: " + e.getMessage() + ".\n");
      return false;
    }
  }

  private long inHistory(CommandContext context, LiveCluster cluster, long newest)
      throws IOException {
    if (instant == null) {
      long asked = Objects.requireNonNull(revision);
      Failure.require(asked <= newest, "the cluster has not reached revision " + asked);
      context.out.printf("Going back to revision %s of its history.\n", asked);
      return asked;
    }
    RevisionTimes.Moment found = RevisionTimes.find(cluster, instant, InstantSource.system());
    context.out.printf(
        "Going back to revision %s of its history (%s).\n", found.revision(), found.time());
    if (found.time().isBefore(instant)) {
      context.out.printf(
          "That is the member's last sample, %s ms before --time. For an exact state, use --revision.\n",
          Duration.between(found.time(), instant).toMillis());
    }
    return found.revision();
  }

  /// @param compacted the cluster's own history has the changes after this revision
  private BackupRestore.Versions replay(
      Backup backup, UndoVersions versions, Path scratch, long compacted) throws IOException {
    RestoreTarget target =
        instant == null
            ? new RestoreTarget(
                RestoreTarget.Unit.REVISION, Objects.requireNonNull(revision), timeline)
            : new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, instant.toEpochMilli(), timeline);
    return versions.ofBackup(
        backup,
        target,
        scratch,
        (point, reached) ->
            (acceptsOtherCluster || reached.revision() < compacted)
                && (takesLastValues
                    || reached.timeMillis() - point.timeMillis() < COUNTED.toMillis()));
  }
}

package dev.etcdj.server.backup.archive;

import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Chooses the snapshot and the entries that make up a [RestoreTarget], and passes them to a
/// [Sink]. It reaches the target exactly or fails. It touches no file, and runs once.
public final class RestorePlan {
  private static final Logger LOG = LoggerFactory.getLogger(RestorePlan.class);

  private final Backup backup;
  private final RestoreTarget target;
  private final List<DamagedObjectException> damage = new ArrayList<>();
  private BackupProgress progress = (_, _, _) -> {};

  /// Null unless the target is a time.
  private @Nullable TimeCut cut;

  /// The newest timeline that has the target's revision; 0 if unknown.
  private long revisionTimeline;

  /// Builds the restored state.
  public interface Sink {
    /// Returns an empty stream for the snapshot's bytes. If they are damaged, another call follows.
    OutputStream download(SnapshotManifest snapshot) throws IOException;

    /// The last download is complete and intact.
    void load(SnapshotManifest snapshot) throws IOException;

    /// Applies the next entry, and returns the revision after it.
    long apply(BackupEntry entry) throws IOException;
  }

  /// The result of a restore.
  ///
  /// @param beyond the end of the backup's log, or null if that is `point`
  public record Restored(BackupPoint point, @Nullable BackupPoint beyond) {
    /// Negative if the clocks disagree.
    public Duration age(long nowMillis) {
      return Duration.ofSeconds((nowMillis - point.timeMillis()) / 1_000);
    }
  }

  public RestorePlan(Backup backup, RestoreTarget target) {
    this.backup = backup;
    this.target = target;
  }

  public RestorePlan onProgress(BackupProgress listener) {
    progress = listener;
    return this;
  }

  public Restored run(Sink sink) throws IOException {
    boolean isByTime = target.unit() == RestoreTarget.Unit.TIME_MILLIS;
    cut = isByTime ? TimeCut.find(backup, target) : null;
    if (target.unit() == RestoreTarget.Unit.REVISION) {
      revisionTimeline = backup.timelineWith(target.value());
    }
    SnapshotManifest snapshot = download(sink);
    sink.load(snapshot);
    BackupPoint point = replay(snapshot, sink);
    if (!isByTime && target.of(point) != target.value()) {
      throw unreachable("the log goes from before it straight to " + point);
    }
    LogHeader head = backup.newestHeader();
    if (head == null) {
      return new Restored(point, null);
    }
    BackupPoint end = head.end();
    if (end.timeline() != point.timeline() || end.index() > point.index()) {
      return new Restored(point, end);
    }
    // The empty objects of an idle cluster show for how long the state was the newest.
    long millis = isByTime || end.index() < point.index() ? point.timeMillis() : end.timeMillis();
    return new Restored(
        new BackupPoint(point.timeline(), point.index(), point.revision(), millis), null);
  }

  /// Downloads the newest intact snapshot from which a replay can lead to the target.
  private SnapshotManifest download(Sink sink) throws IOException {
    SnapshotManifest oldest = null;
    long timeline = 0;
    // Older manifests are read only when needed: their key may be gone.
    for (long sequence : backup.snapshotSequences().reversed()) {
      SnapshotManifest snapshot;
      try {
        snapshot = backup.manifest(sequence);
      } catch (DamagedObjectException e) {
        passOver(e);
        continue;
      }
      oldest = snapshot;
      if (!mayStartFrom(snapshot)) {
        continue;
      }
      if (timeline != 0 && snapshot.point().timeline() != timeline) {
        break;
      }
      timeline = snapshot.point().timeline();
      long total = snapshot.contents().bytes();
      try (OutputStream out = sink.download(snapshot)) {
        backup.download(
            snapshot, out, bytes -> progress.at(BackupProgress.Step.DOWNLOAD, bytes, total));
        return snapshot;
      } catch (DamagedObjectException e) {
        passOver(e);
      }
    }
    throw unreachable(
        oldest == null || timeline != 0
            ? "the backup has no intact snapshot that leads there"
                + (oldest == null ? "; check --backup-url" : "")
            : "no snapshot leads there; the oldest one is at " + oldest.point());
  }

  private boolean mayStartFrom(SnapshotManifest snapshot) {
    if (target.timeline() == 0
        && revisionTimeline != 0
        && snapshot.point().timeline() != revisionTimeline) {
      return false;
    }
    return target.allowsTimelineOf(snapshot.point())
        && (cut == null
            ? target.of(snapshot.point()) <= target.value()
            : cut.mayStartFrom(snapshot));
  }

  private void passOver(DamagedObjectException problem) {
    damage.add(problem);
    LOG.atWarn().addKeyValue("error", problem.getMessage()).log("cannot use a snapshot");
  }

  private BackupPoint replay(SnapshotManifest snapshot, Sink sink) throws IOException {
    long total = target.unit() == RestoreTarget.Unit.REVISION ? target.value() : 0;
    BackupPoint reached = snapshot.point();
    try (LogWalk walk = new LogWalk(backup, snapshot)) {
      while (cut == null ? !isReached(reached) : !cut.isReached(walk.header(), walk.end())) {
        BackupPoint before = walk.end();
        List<BackupEntry> entries = walk.next();
        if (entries == null) {
          if (walk.obstacle() != null) {
            damage.add(walk.obstacle());
          }
          throw unreachable("the last point that can be reached is " + walk.end());
        }
        if (cut != null && cut.hasOtherClock(walk.header())) {
          throw unreachable(
              "the log after "
                  + before
                  + " has the times of another clock; choose the state with --revision");
        }
        long nextMillis =
            entries.isEmpty() ? walk.end().timeMillis() : entries.getFirst().timeMillis();
        if (cut != null
            && cut.isWithinRun(walk.header())
            && cut.hasJumpedOver(before.timeMillis(), nextMillis)) {
          throw unreachable(
              "the clock has jumped over that time after "
                  + before
                  + "; choose the state with --revision");
        }
        for (int at = 0; at < entries.size(); at++) {
          BackupEntry entry = entries.get(at);
          if (cut == null && isReached(reached)) {
            return reached;
          }
          // Later entries may have earlier times, because members' clocks differ a little.
          if (cut != null && cut.stopsBefore(entry)) {
            requireKnownTimes(walk, entries.subList(at, entries.size()), reached);
            return reached;
          }
          reached = apply(entry, sink, reached);
        }
        progress.at(BackupProgress.Step.REPLAY, reached.revision(), total);
      }
      return reached;
    }
  }

  private boolean isReached(BackupPoint point) {
    return target.of(point) >= target.value();
  }

  private BackupPoint apply(BackupEntry entry, Sink sink, BackupPoint reached) throws IOException {
    long revision = sink.apply(entry);
    if (entry.revision() != 0 && entry.revision() != revision) {
      throw unreachable(
          "entry %d led to revision %d in the cluster and to revision %d here; the last point that can be reached is %s"
              .formatted(entry.index(), entry.revision(), revision, reached));
    }
    return new BackupPoint(reached.timeline(), entry.index(), revision, entry.timeMillis());
  }

  /// Fails if a request among the next entries may have been committed before the target's time.
  /// That is so for those that the uploader applied late: after a restart, or while it caught up.
  ///
  /// @param rest of the current object, from the first entry whose time is after the target's
  private void requireKnownTimes(LogWalk walk, List<BackupEntry> rest, BackupPoint reached)
      throws IOException {
    boolean hasRequest = false;
    long revision = reached.revision();
    // Format 1 marks only the entries from the WAL, and not the last of them.
    boolean followsUnknown = false;
    late:
    for (List<BackupEntry> entries = rest; entries != null; entries = walk.next()) {
      LogHeader header = walk.header();
      long lateThrough = header == null ? 0 : header.times().lateThrough();
      for (BackupEntry next : entries) {
        if (next.revision() != 0 && !followsUnknown && next.index() > lateThrough) {
          break late;
        }
        followsUnknown = next.revision() == 0;
        revision = Math.max(revision, next.revision());
        hasRequest |= next.entry().type() == EntryType.NORMAL && !next.entry().data().isEmpty();
      }
      if (entries.isEmpty()) {
        break;
      }
    }
    if (hasRequest) {
      throw unreachable(
          "the backup does not know when the writes after %s were made, up to revision %d, because a member uploaded them after a restart or while it caught up; choose the state with --revision"
              .formatted(reached, revision));
    }
  }

  private IOException unreachable(String why) {
    StringBuilder text = new StringBuilder();
    damage.forEach(problem -> text.append(problem.getMessage()).append("; "));
    text.append(why);
    if (revisionTimeline != 0 && target.timeline() != 0 && target.timeline() != revisionTimeline) {
      text.append("; that revision is in --timeline ").append(revisionTimeline);
    }
    return new UnreachableTargetException(target, text.toString());
  }
}

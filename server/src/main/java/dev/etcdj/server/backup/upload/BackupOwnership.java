package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.CopyIds;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Decides whether this member's cluster may write behind the newest log object. The cluster ID
/// cannot tell, because a cluster that is restored or created again may have the same.
///
/// The fingerprint of the log decides where this member has the entries. Elsewhere the claims in
/// the data directory do. For the thread `backup`.
final class BackupOwnership {
  /// Older claims are forgotten. Each mistyped URL and each restore adds one.
  private static final int MAX_CLAIMS = 32;

  /// What this member may do.
  enum Verdict {
    /// The object holds this cluster's log: append the next entries.
    CONTINUE,
    /// The timeline is this cluster's, but the entries that join on are gone.
    CONTINUE_WITH_GAP,
    BEGIN_TIMELINE,
    /// This member has not yet applied the entries that the backup has.
    CATCH_UP,
    /// The backup is another cluster's.
    REFUSE
  }

  private final BackupSource member;

  /// Newest first, one for each timeline; null until they are read.
  private @Nullable List<TimelineClaim> claims;

  private boolean hasSaved;

  /// See [#mayBeBehind].
  private @Nullable LagCheck lagCheck;

  /// @param caughtUp was begun after `head` was read
  private record LagCheck(LogHeader head, CompletableFuture<?> caughtUp) {}

  BackupOwnership(BackupSource member) {
    this.member = member;
  }

  Verdict judge(BackupHead known, BackupBuffer.Window log) throws IOException {
    LogHeader head = known.header();
    if (head == null) {
      return Verdict.BEGIN_TIMELINE;
    }

    long end = head.end().index();
    TimelineClaim owner = TimelineClaim.owner(head.timelineId());
    Boolean matches = log.matches(head.fingerprint(), end);
    // An object that ends among the entries which its writer read from the WAL understates its
    // revision, so this member's own copy of the last entry counts. 0 means that it is unknown.
    long revisionThen =
        Boolean.TRUE.equals(matches) ? log.get(end).revision() : head.end().revision();
    // An entry adds at most one revision, so only a recovery explains many more.
    boolean isBumped =
        revisionThen != 0
            && RecoveryRevision.isLater(
                log.get(log.lastIndex()).revision(),
                revisionThen + Math.max(0, log.lastIndex() - end));
    if (isBumped) {
      if (claims().contains(owner) || isRestoredFrom(head)) {
        return Verdict.BEGIN_TIMELINE;
      }
    } else if (Boolean.TRUE.equals(matches)) {
      change(owner);
      return Verdict.CONTINUE;
    } else if (claims().contains(owner)) {
      if (matches == null) {
        if (end <= log.lastIndex()) {
          change(owner);
          return Verdict.CONTINUE_WITH_GAP;
        }
        if (!(member.view().isLeader() && member.endsBefore(end))) {
          return Verdict.CATCH_UP;
        }
      }
      // The logs have forked without a recovery, as on copies of the data directories. Only the
      // operator knows which side is to go on.
      save(without(head.timelineId()));
    }
    // A cluster that was lost before its first key must not keep the next one out of the backup.
    boolean isAbandoned =
        head.end().revision() <= 1 && head.sequence() == known.lastSequence() && known.isSilent();
    return isAbandoned && !isCopy() ? Verdict.BEGIN_TIMELINE : Verdict.REFUSE;
  }

  /// Whether this cluster may write only to a backup that it has begun itself.
  boolean isCopy() {
    return CopyIds.isCopy(member.clusterId());
  }

  /// Whether `head` may hold entries of this cluster that this member has yet to apply. Time cannot
  /// tell, because a member may lag for any time. A backup holds only committed entries, so a read
  /// index that is requested after `head` was read covers them.
  boolean mayBeBehind(LogHeader head, BackupBuffer buffer) {
    LagCheck check = lagCheck == null ? new LagCheck(head, member.catchUp()) : lagCheck;
    if (!check.caughtUp.isDone()) {
      lagCheck = check;
      return true;
    }
    lagCheck = null;
    BackupBuffer.Window log = buffer.window();
    long end = check.head.end().index();
    return check.caughtUp.isCompletedExceptionally()
        || (end <= log.lastIndex()
            && !Boolean.FALSE.equals(log.matches(check.head.fingerprint(), end)));
  }

  /// Whether this cluster was restored in place of the one that wrote `head`.
  private boolean isRestoredFrom(LogHeader head) throws IOException {
    return claims().contains(TimelineClaim.restored(head.timelineId()));
  }

  /// This member has written `header`.
  void wrote(LogHeader header) throws IOException {
    change(TimelineClaim.owner(header.timelineId()));
  }

  List<TimelineClaim> claims() throws IOException {
    if (claims == null) {
      claims = member.claims();
    }
    return claims;
  }

  private void change(TimelineClaim next) throws IOException {
    // The first save also records the URL.
    if (!hasSaved || claims().isEmpty() || !claims().getFirst().equals(next)) {
      List<TimelineClaim> changed = without(next.timelineId());
      changed.addFirst(next);
      save(changed);
    }
  }

  private List<TimelineClaim> without(long timelineId) throws IOException {
    return new ArrayList<>(
        claims().stream()
            .filter(claim -> claim.timelineId() != timelineId)
            .limit(MAX_CLAIMS - 1)
            .toList());
  }

  private void save(List<TimelineClaim> changed) throws IOException {
    // A full data disk must not stop the backup, so the claims count even if the write fails.
    claims = List.copyOf(changed);
    hasSaved = true;
    member.save(claims);
  }
}

package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.TimelineClaim;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Decides whether this member's cluster may write behind the newest log object. The cluster ID
/// cannot tell, because a cluster that is restored or created again may have the same.
///
/// The fingerprint of the log decides where this member has the entries. Elsewhere the claim in the
/// data directory does. For the thread `backup`.
final class BackupOwnership {
  /// How long a timeline must have had no upload before a restored cluster may end it.
  static final long SILENCE_MILLIS = 15_000;

  /// What this member may do.
  enum Verdict {
    /// The object holds this cluster's log: append the next entries.
    CONTINUE,
    /// The timeline is this cluster's, but the entries that join on are gone.
    CONTINUE_WITH_GAP,
    BEGIN_TIMELINE,
    /// This member is behind, or the last timeline is not silent yet.
    WAIT,
    /// The backup is another cluster's.
    REFUSE
  }

  private final BackupSource member;
  private TimelineClaim claim;

  /// The first object that this member has seen of the timeline that it may succeed; 0 if none.
  private long predecessorSequence;

  BackupOwnership(BackupSource member, TimelineClaim claim) {
    this.member = member;
    this.claim = claim;
  }

  /// @param head null if the backup is empty
  /// @param hasSnapshot whether anything can be restored from the backup
  Verdict judge(
      @Nullable LogHeader head, boolean hasSnapshot, BackupBuffer.Window log, long nowMillis)
      throws IOException {
    if (head == null) {
      return Verdict.BEGIN_TIMELINE;
    }
    long end = head.end().index();
    TimelineClaim owner = TimelineClaim.owner(head.timelineId());
    TimelineClaim successor = TimelineClaim.successor(head.timelineId());
    Boolean matches = log.matches(head.fingerprint(), end);
    if (Boolean.TRUE.equals(matches)) {
      change(owner);
      return Verdict.CONTINUE;
    }
    boolean isAhead = end > log.lastIndex();
    if (claim.equals(owner)) {
      if (matches == null && !isAhead) {
        return Verdict.CONTINUE_WITH_GAP;
      }
      if (matches == null && !(member.view().isLeader() && member.endsBefore(end))) {
        return Verdict.WAIT;
      }
      // The logs have forked: by --force-new-cluster, or on a copy of the data directories.
      change(successor);
    }
    boolean isSilent = nowMillis - head.end().timeMillis() > SILENCE_MILLIS;
    if (claim.equals(successor)) {
      if (predecessorSequence == 0) {
        predecessorSequence = head.sequence();
      }
      if (head.sequence() == predecessorSequence) {
        return isSilent ? Verdict.BEGIN_TIMELINE : Verdict.WAIT;
      }
      // The other cluster is alive. This one must not take its backup when it next pauses.
      change(TimelineClaim.NONE);
    }
    return !hasSnapshot && isSilent ? Verdict.BEGIN_TIMELINE : Verdict.REFUSE;
  }

  /// This member has written `header`.
  void wrote(LogHeader header) throws IOException {
    change(TimelineClaim.owner(header.timelineId()));
  }

  private void change(TimelineClaim next) throws IOException {
    if (!next.equals(claim)) {
      claim = next;
      predecessorSequence = 0;
      member.save(next);
    }
  }
}

package dev.etcdj.raft;

import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.confchange.Configuration;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;

/// How a follower takes over its leader's log: entries, the commit index and snapshots (thesis
/// §3.5, §5). It does not look at terms of messages and roles; [Raft] has done that.
final class FollowerLog {
  private final Raft raft;
  private final RaftLog log;
  private final long id;

  /// The highest commit index in a heartbeat. This node has acknowledged the entries through it.
  private long heartbeatCommit;

  FollowerLog(Raft raft) {
    this.raft = raft;
    this.log = raft.log;
    this.id = raft.id;
  }

  /// Appends entries, if the logs match where they begin (RAFT-50).
  void append(Message.Append append) {
    long from = append.from();
    long prev = append.prevIndex();
    if (prev < log.committed()) {
      acknowledge(from, log.committed());
    } else if (log.matches(prev, append.prevTerm())) {
      long last = log.appendMatching(prev, append.entries());
      log.commitTo(Math.min(append.commit(), last));
      acknowledge(from, last);
    } else {
      reject(from, append.prevTerm(), prev);
    }
  }

  /// Moves the commit index, if the logs match as far as the leader believes.
  void commit(Message.CommitIndex message) {
    long prev = message.prevIndex();
    if (prev < log.committed()) {
      return;
    }
    if (log.matches(prev, message.prevTerm())) {
      log.commitTo(Math.min(message.commit(), prev));
    } else {
      reject(message.from(), message.prevTerm(), prev);
    }
  }

  /// Moves the commit index and responds. The leader sends no commit index above what this node
  /// has acknowledged, but an older copy of the data may hold other entries there. So the index
  /// counts only if the log ends in the leader's term, which makes it a prefix of the leader's log.
  /// Otherwise the leader has more to append, and an append checks the logs before it commits.
  ///
  /// @throws LostEntries if the commit index is above the last entry
  void heartbeat(Message.Heartbeat beat) {
    if (beat.commit() > log.committed()) {
      heartbeatCommit = Math.max(heartbeatCommit, beat.commit());
      if (beat.commit() > log.lastIndex() || log.lastTerm() == beat.term()) {
        log.commitTo(beat.commit());
      }
    }
    // A commit index shows that this node has durably acknowledged entries. Before that, its owner
    // could take a restart for the first start, and not wait for the promise to end.
    long sentNanos = raft.config.lease().isEnabled() && beat.commit() > 0 ? beat.sentNanos() : 0;
    long promiseNanos = sentNanos == 0 ? 0 : raft.promise.renew();
    raft.outbox.send(
        new Message.HeartbeatResponse(
            id, beat.from(), raft.term(), beat.context(), sentNanos, promiseNanos));
  }

  /// Replaces the log by a snapshot, unless the log holds what the snapshot holds (RAFT-67).
  void install(Message.InstallSnapshot install) {
    Snapshot snapshot = install.snapshot();
    boolean restored = restore(snapshot);
    raft.trace("%s snapshot at index %d", restored ? "restored" : "ignored", snapshot.index());
    acknowledge(install.from(), restored ? log.lastIndex() : log.committed());
  }

  private boolean restore(Snapshot snapshot) {
    if (snapshot.index() <= log.committed()) {
      return false;
    }
    Configuration incoming = Configuration.restore(snapshot.confState());
    if (!incoming.members().contains(id)) {
      return false;
    }
    if (log.matches(snapshot.index(), snapshot.term())) {
      log.commitTo(snapshot.index());
      return false;
    }
    log.restore(snapshot);
    raft.restoreMembers(incoming);
    return true;
  }

  private void acknowledge(long leader, long index) {
    raft.outbox.sendWhenDurable(
        new Message.AppendResponse(id, leader, raft.term(), index, false, 0, 0));
  }

  /// Says where the two logs may still match, so that the leader needs one probe for each term and
  /// not for each entry (RAFT-51).
  ///
  /// @throws LostEntries if the logs differ at an entry that this node has acknowledged. The leader
  ///     would never send that entry again.
  private void reject(long leader, long prevTerm, long prev) {
    if (prev > log.committed() && prev <= heartbeatCommit) {
      throw new LostEntries(
          ("this member had acknowledged entry %d of term %d, but its log has term %d there: "
                  + "the data directory is an older copy, or its disk has lost writes")
              .formatted(prev, prevTerm, log.term(prev)));
    }
    long hint = log.lastIndexWithTermUpTo(Math.min(prev, log.lastIndex()), prevTerm);
    long hintTerm = Math.max(0, log.term(hint));
    raft.outbox.sendWhenDurable(
        new Message.AppendResponse(id, leader, raft.term(), prev, true, hint, hintTerm));
  }
}

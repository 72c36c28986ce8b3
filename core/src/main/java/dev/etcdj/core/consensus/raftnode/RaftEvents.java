package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.ReadState;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Receives the events of the Raft loop. Its methods run on the Raft loop and must be fast.
public interface RaftEvents {
  /// Signals a change of leader, role or term. [RaftHandle#view] already returns the new view.
  void changed(RaftView before, RaftView now);

  /// Signals that this member has stepped down after sending `TimeoutNow` to `successor`. It is
  /// called before [#changed] reports that change.
  ///
  /// @return a future that completes when this member has nothing more to send to the successor,
  ///     within an election timeout at the latest
  default CompletableFuture<Void> steppedDownFor(long successor) {
    return CompletableFuture.completedFuture(null);
  }

  /// Returns whether member `id` can serve requests. A leader transfer prefers such a member.
  default boolean canServe(long id) {
    return true;
  }

  /// Returns whether member `id` is nearly caught up and not a tie-breaker (a voter with priority
  /// 0). A leader transfer prefers such a member.
  default boolean isPreferred(long id, long match) {
    return true;
  }

  /// Signals that the leader of `term` has sent `TimeoutNow` to this member.
  default void timeoutNowReceived(long term) {}

  /// Signals that this member has transferred leadership, and another member is the leader.
  default void leadershipTransferred(RaftView now, TransferReason reason) {}

  /// Delivers the responses to [RaftHandle#readIndex].
  void readStates(List<ReadState> states);
}

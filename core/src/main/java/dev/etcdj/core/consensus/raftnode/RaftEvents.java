package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.ReadState;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Receives the events of the Raft loop. Its methods run on the Raft loop and must be fast.
public interface RaftEvents {
  /// Signals a change of leader, role or term. When this is called, [RaftHandle#view] already
  /// returns `now`.
  void changed(RaftView before, RaftView now);

  /// Signals that this member has stepped down as the leader after sending `TimeoutNow` to
  /// `successor`. It is called before [#changed] reports the step-down.
  ///
  /// @return a future that completes when this member has finished sending the remaining lease
  ///     times to the successor, or after an election timeout at the latest
  default CompletableFuture<Void> steppedDownFor(long successor) {
    return CompletableFuture.completedFuture(null);
  }

  /// Returns whether member `id` can serve requests. A leader transfer prefers such a member.
  default boolean canServe(long id) {
    return true;
  }

  /// Returns whether member `id`, whose match index is `match`, is nearly caught up and has a
  /// leader priority above 0. A leader transfer prefers such a member.
  default boolean isPreferred(long id, long match) {
    return true;
  }

  /// Signals that the leader of `term` has sent `TimeoutNow`, to transfer leadership to this
  /// member.
  default void timeoutNowReceived(long term) {}

  /// Signals that this member has transferred leadership, and another member is the leader.
  default void leadershipTransferred(RaftView now, TransferReason reason) {}

  /// Delivers the responses to [RaftHandle#readIndex].
  void readStates(List<ReadState> states);
}

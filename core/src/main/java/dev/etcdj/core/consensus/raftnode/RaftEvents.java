package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.ReadState;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// What the raft loop tells the rest of the member; called on the raft loop, must be quick.
public interface RaftEvents {
  /// Leader, role or term changed; [RaftHandle#view] already says the same.
  void changed(RaftView before, RaftView now);

  /// This member has stopped leading after it told `successor` to campaign. Called before
  /// [#changed] reports the same.
  ///
  /// @return completes, within an election timeout, when this member has nothing more to send to
  ///     the successor
  default CompletableFuture<Void> steppedDownFor(long successor) {
    return CompletableFuture.completedFuture(null);
  }

  /// Whether member `id` can serve, for the choice of a successor.
  default boolean canServe(long id) {
    return true;
  }

  /// Whether member `id` is nearly caught up and no tie-breaker, for the choice of a successor.
  default boolean isPreferred(long id, long match) {
    return true;
  }

  /// The leader of `term` has told this member to campaign.
  default void askedToLead(long term) {}

  /// Another member leads after a transfer that this member made.
  default void handedOver(RaftView now, TransferReason reason) {}

  /// Answers to [RaftHandle#readIndex].
  void readStates(List<ReadState> states);
}

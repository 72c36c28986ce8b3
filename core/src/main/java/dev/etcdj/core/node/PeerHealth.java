package dev.etcdj.core.node;

/// Provides the information about other members that a [CoreNode] needs for elections, leader
/// transfers and lease checkpoints. The defaults treat all members as healthy and equal. No method
/// may block.
public interface PeerHealth {
  /// Whether member `id` can serve clients, and so may become the next leader.
  default boolean canServe(long id) {
    return true;
  }

  /// Whether a leader transfer should prefer member `id` as the next leader.
  ///
  /// @param match the match index of that member: the highest log index known to be replicated to
  ///     it
  default boolean isPreferred(long id, long match) {
    return true;
  }

  /// Whether this member should avoid becoming the leader if member `id` can be elected instead.
  default boolean yieldsTo(long id) {
    return false;
  }

  /// Whether every member, as the leader, would reset a lease's checkpoint at a renewal.
  default boolean allAcceptCheckpoints() {
    return true;
  }

  /// Whether member `id` is known to run etcd.
  default boolean isEtcd(long id) {
    return false;
  }

  /// Called when member `id` was added or its URLs have changed. Also called for every member when
  /// the node starts.
  default void onMemberChanged(long id) {}
}

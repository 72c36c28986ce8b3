package dev.etcdj.core.node;

/// Provides the information about other members that a [CoreNode] needs for elections, leader
/// transfers and lease checkpoints. The defaults treat all members as healthy and equal. No method
/// may block.
public interface PeerHealth {
  /// Whether member `id` can serve clients, and so may become the next leader.
  default boolean canServe(long id) {
    return true;
  }

  /// Whether member `id`, whose log matches up to `match`, is a preferred next leader.
  default boolean isPreferred(long id, long match) {
    return true;
  }

  /// Whether this member should let member `id` win an election.
  default boolean yieldsTo(long id) {
    return false;
  }

  /// Whether all members can apply the entries that checkpoint leases.
  default boolean allAcceptCheckpoints() {
    return true;
  }

  /// Member `id` was added, or its URLs have changed.
  default void onMemberChanged(long id) {}
}

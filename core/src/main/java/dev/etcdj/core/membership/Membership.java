package dev.etcdj.core.membership;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Gives read-only access to the cluster's current members. Only the apply loop changes the
/// membership, and any thread may read it.
public interface Membership {
  /// This member's ID.
  long self();

  /// The cluster's ID, which never changes (CLUS-3).
  long clusterId();

  /// All members, in ascending order of ID.
  List<Member> members();

  /// Returns the member with this ID, or null.
  @Nullable Member member(long id);

  /// Whether this member is a learner.
  default boolean isLearner() {
    Member self = member(self());
    return self != null && self.learner();
  }

  /// Whether this member runs with `--replica` and is not a voter. The flag is local configuration,
  /// and is not stored in the replicated state.
  default boolean isReplica() {
    return false;
  }

  /// Whether this member is a learner that runs without `--replica`. Such a learner refuses most
  /// client calls, as an etcd learner does (CLUS-80).
  default boolean isPlainLearner() {
    return isLearner() && !isReplica();
  }

  /// Whether the member `id` was removed. A removed ID can never join again.
  boolean isRemoved(long id);

  /// Whether the cluster has ever removed a member.
  boolean hasRemovedAny();

  /// The cluster version as `major.minor.patch`; null until the leader has decided it (RAFT-161).
  @Nullable String clusterVersion();
}

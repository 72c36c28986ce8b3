package dev.etcdj.core.membership;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Who is in the cluster. Changed by the apply loop alone, read by any thread.
public interface Membership {
  /// This member's id.
  long self();

  /// Id of the cluster, fixed for life (CLUS-3).
  long clusterId();

  /// All members ascending by id.
  List<Member> members();

  /// The member of that id, or null.
  @Nullable Member member(long id);

  /// Whether this member is a learner.
  default boolean isLearner() {
    Member self = member(self());
    return self != null && self.learner();
  }

  /// Whether this member has `--replica` and is no voter. Only the member itself knows.
  default boolean isReplica() {
    return false;
  }

  /// Whether this member is a learner that refuses most calls, as etcd's do (CLUS-80).
  default boolean isPlainLearner() {
    return isLearner() && !isReplica();
  }

  /// Whether `id` was a member once and never may be again.
  boolean isRemoved(long id);

  /// Whether the cluster has ever removed a member.
  boolean hasRemovedAny();

  /// `major.minor.patch`, or null until decided (RAFT-161).
  @Nullable String clusterVersion();
}

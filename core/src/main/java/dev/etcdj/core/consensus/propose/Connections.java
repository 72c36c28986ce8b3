package dev.etcdj.core.consensus.propose;

/// Reports which members are connected to this member, since when, whether they are healthy, and
/// which learners are replicas. A replica is a learner that runs with `--replica` and serves
/// clients.
@FunctionalInterface
public interface Connections {
  /// Returns the time at which the current connection to member `id` became active, in nanoseconds
  /// of the monotonic clock. Returns 0 if there is no active connection.
  long activeSince(long id);

  /// Returns false if member `id`, which may be this member, is known to be unable to serve
  /// requests. The default returns true, because a transport alone has no health information.
  default boolean canServe(long id) {
    return true;
  }

  /// Returns whether the learner `id` has reported that it runs with `--replica`.
  default boolean isReplica(long id) {
    return false;
  }

  /// Returns whether the learner `id` is known to run without `--replica`. The default returns
  /// true.
  default boolean isPlainLearner(long id) {
    return true;
  }

  /// Returns the number of learners that do not count against `--max-learners`, because they are
  /// replicas or are assumed to be replicas.
  default int uncountedLearners() {
    return 0;
  }

  /// Returns the maximum number of learners that the cluster may have after a learner is added:
  /// `maxLearners` plus the replicas, which do not count against `--max-learners`.
  default int learnerLimit(int maxLearners) {
    return Math.clamp(
        (long) maxLearners + uncountedLearners(), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }
}

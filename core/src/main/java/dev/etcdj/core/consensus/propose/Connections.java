package dev.etcdj.core.consensus.propose;

/// Reports which members are connected to this one, since when, and what is known about them.
@FunctionalInterface
public interface Connections {
  /// Returns the time since which the connection to `id` has been active without interruption, in
  /// nanoseconds of the monotonic clock. Returns 0 if there is no active connection.
  long activeSince(long id);

  /// Returns false if member `id`, which may be this member, is known to be unable to serve
  /// requests. The default returns true, because a transport alone has no health information.
  default boolean canServe(long id) {
    return true;
  }

  /// Returns whether the learner `id` has reported that it is a replica.
  default boolean isReplica(long id) {
    return false;
  }

  /// Returns whether the learner `id` has reported that it is not a replica.
  default boolean isPlainLearner(long id) {
    return true;
  }

  /// Returns the number of learners that count as replicas, to which `--max-learners` does not
  /// apply.
  default int uncountedLearners() {
    return 0;
  }

  /// Returns the maximum number of learners, including replicas, that the cluster may have after an
  /// addition.
  default int learnerLimit(int maxLearners) {
    return Math.clamp(
        (long) maxLearners + uncountedLearners(), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }
}

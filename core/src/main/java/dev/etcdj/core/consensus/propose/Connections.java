package dev.etcdj.core.consensus.propose;

/// Which members this one has been in touch with, and since when.
@FunctionalInterface
public interface Connections {
  /// Nano-clock reading since when the connection to `id` stands without a break, 0 when it does
  /// not.
  long activeSince(long id);

  /// False if `id`, which may be this member, is known to be unable to serve. A bare transport
  /// knows of no such member.
  default boolean canServe(long id) {
    return true;
  }

  /// Whether the learner `id` has said that it is a replica.
  default boolean isReplica(long id) {
    return false;
  }

  /// Whether the learner `id` has said that it is no replica.
  default boolean isPlainLearner(long id) {
    return true;
  }

  /// How many learners are not counted against `--max-learners`, as replicas.
  default int uncountedLearners() {
    return 0;
  }

  /// The most learners that the cluster may have after an addition, replicas included.
  default int learnerLimit(int maxLearners) {
    return Math.clamp(
        (long) maxLearners + uncountedLearners(), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }
}

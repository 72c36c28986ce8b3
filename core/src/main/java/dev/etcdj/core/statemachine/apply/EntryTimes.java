package dev.etcdj.core.statemachine.apply;

/// When committed entries passed the stages before this one on this member: nanoseconds of its
/// monotonic clock, 0 where nobody looked.
///
/// @param appended they were given to the log's writer
/// @param durable they were synced
/// @param committed a quorum had them
public record EntryTimes(long appended, long durable, long committed) {
  /// Nobody looked.
  public static final EntryTimes UNKNOWN = new EntryTimes(0, 0, 0);
}

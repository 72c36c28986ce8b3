package dev.etcdj.core.statemachine.apply;

/// The times at which a batch of entries passed the stages before apply on this member. Each is in
/// nanoseconds of the monotonic clock, or 0 if it was not recorded.
///
/// @param appended when the entries were passed to the WAL writer
/// @param durable when they were synced to disk
/// @param committed when this member learned that they were committed
public record EntryTimes(long appended, long durable, long committed) {
  /// No times were recorded.
  public static final EntryTimes UNKNOWN = new EntryTimes(0, 0, 0);
}

package dev.etcdj.core.statemachine.apply;

/// The times at which this member appended, synced and committed a batch of entries. Each time is
/// in nanoseconds of the monotonic clock, or 0 if it was not recorded.
///
/// @param appended when the entries were passed to the WAL writer
/// @param durable when the entries were synced to disk; equal to `committed` if the commit came
///     first
/// @param committed when this member learned that the entries were committed
public record EntryTimes(long appended, long durable, long committed) {
  /// No times were recorded.
  public static final EntryTimes UNKNOWN = new EntryTimes(0, 0, 0);
}

package dev.etcdj.core.statemachine.apply;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.Snapshot;
import java.util.List;

/// A unit of work that the Raft loop passes to the apply loop. Tasks are applied in order. The
/// apply loop runs a task's `done` callback when the whole task is applied.
public sealed interface ApplyTask {
  /// Contiguous committed entries that are durable on this member.
  ///
  /// @param times when the last entry was appended, synced and committed
  record Entries(List<Entry> entries, EntryTimes times, Runnable done) implements ApplyTask {}

  /// A snapshot from the leader that replaces the store's contents. The snapshot's data has already
  /// been saved durably on this member's disk.
  record Install(Snapshot snapshot, Runnable done) implements ApplyTask {}
}

package dev.etcdj.core.node;

import java.util.function.LongSupplier;

/// The bounds of a [CoreNode]'s queues and caches.
public record NodeLimits(Queues queues, Requests requests, Raft raft, Watch watch, Index index) {
  /// The capacities of the agents' input queues.
  ///
  /// @param raft proposals and other inputs that wait for the Raft loop
  /// @param proposalBytes the total size of those proposals
  /// @param wal appends that wait for the WAL writer
  /// @param apply tasks that wait for the apply loop
  public record Queues(int raft, long proposalBytes, int wal, int apply) {}

  /// @param proposals the maximum number of pending proposals; a power of two
  /// @param reads the maximum number of pending linearizable reads
  /// @param resultBytes the maximum size of the key-values that one write returns
  public record Requests(int proposals, int reads, long resultBytes) {}

  /// @param messageBytes the maximum size of the entries in one append to a follower
  /// @param inflightMessages the maximum number of unacknowledged appends to a follower
  /// @param inflightBytes the maximum size of their entries
  public record Raft(Log log, long messageBytes, int inflightMessages, long inflightBytes) {}

  /// @param compactionInterval the number of applied entries between two compactions of the log
  ///     (LIM-30)
  /// @param memoryBytes the memory for entries that wait to be applied
  /// @param checkpointBytes the size of the entries between two checkpoints of the store
  public record Log(long compactionInterval, long memoryBytes, long checkpointBytes) {}

  /// The bounds of the cache of recent events, which all watchers share.
  ///
  /// @param cacheBytes the current limit on the size of the encoded events
  /// @param ringRevisions the maximum number of cached revisions
  /// @param largeRevisionBytes a larger revision is not cached, and is read from the store
  /// @param maxWholeBytes a revision whose encoding is larger is sent in fragments
  public record Watch(
      LongSupplier cacheBytes, int ringRevisions, long largeRevisionBytes, long maxWholeBytes) {
    /// Caches revisions of any size.
    public Watch(long ringBytes, int ringRevisions) {
      this(() -> ringBytes, ringRevisions, Long.MAX_VALUE, Integer.MAX_VALUE);
    }
  }

  /// The bounds of the in-memory index of keys.
  ///
  /// @param bytes writes that add keys are refused while the index is larger than this
  /// @param maxBytes a store whose index would be larger is not opened
  public record Index(long bytes, long maxBytes) {}
}

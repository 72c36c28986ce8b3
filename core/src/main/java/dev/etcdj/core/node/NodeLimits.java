package dev.etcdj.core.node;

import java.util.function.LongSupplier;

/// The size limits of a [CoreNode]'s queues and caches.
public record NodeLimits(Queues queues, Requests requests, Raft raft, Watch watch, Index index) {
  /// The capacities of the input queues of the Raft loop, the WAL writer and the apply loop.
  ///
  /// @param raft the maximum number of proposals and other inputs that wait for the Raft loop
  /// @param proposalBytes the maximum total size of the proposals that wait for the Raft loop
  /// @param wal the maximum number of appends that wait for the WAL writer
  /// @param apply the maximum number of tasks that wait for the apply loop
  public record Queues(int raft, long proposalBytes, int wal, int apply) {}

  /// @param proposals the maximum number of pending proposals; a power of two
  /// @param reads the maximum number of pending linearizable reads
  /// @param resultBytes the maximum size of the key-values that one write returns
  public record Requests(int proposals, int reads, long resultBytes) {}

  /// @param messageBytes the maximum size of the entries in one append message to a follower
  /// @param inflightMessages the maximum number of unacknowledged append messages to one follower
  /// @param inflightBytes the maximum total size of the unacknowledged entries sent to one follower
  public record Raft(Log log, long messageBytes, int inflightMessages, long inflightBytes) {}

  /// @param compactionInterval the number of applied entries between two compactions of the Raft
  ///     log (LIM-30)
  /// @param memoryBytes the base of the memory limit for entries that are not applied yet. A leader
  ///     may use 3 times this value, and a follower 1.5 times
  /// @param checkpointBytes after this many bytes of entries have been applied, the store is made
  ///     durable, so that older log entries can be discarded
  public record Log(long compactionInterval, long memoryBytes, long checkpointBytes) {}

  /// The limits of the cache of recent events, which all watchers share.
  ///
  /// @param cacheBytes returns the maximum total size of the cached events, which may change over
  ///     time
  /// @param ringRevisions the maximum number of cached revisions
  /// @param largeRevisionBytes if the events of one revision are larger than this, they are not
  ///     cached, and watchers read them from the store
  /// @param maxWholeBytes if the encoded events of one revision are larger than this, they are sent
  ///     in fragments, even to a watcher that did not ask for fragments
  public record Watch(
      LongSupplier cacheBytes, int ringRevisions, long largeRevisionBytes, long maxWholeBytes) {
    /// Creates limits for a cache with a fixed size of `ringBytes`, and no size limit per revision.
    public Watch(long ringBytes, int ringRevisions) {
      this(() -> ringBytes, ringRevisions, Long.MAX_VALUE, Integer.MAX_VALUE);
    }
  }

  /// The memory limits of the in-memory key index.
  ///
  /// @param bytes the heap that the key index and the leases may use. Above this limit,
  ///     `IndexSpace` decides whether writes that add data are refused
  /// @param maxBytes the member refuses to open a store whose key index would be larger than this
  public record Index(long bytes, long maxBytes) {}
}

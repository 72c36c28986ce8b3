package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.watch.WatchHub;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// The permit of a streaming call. The call holds the permit until [Permit#release] is called.
public interface StreamPermit extends Permit {
  /// Charges `bytes` of heap memory, which the stream's handler needs, to this permit.
  ///
  /// @return false if not enough memory is available
  boolean tryAcquire(long bytes);

  /// Works like [#tryAcquire], for memory that the handler can do without. It succeeds only while
  /// plenty of memory is free, and never takes memory from other calls.
  boolean tryAcquireSpare(long bytes);

  /// Releases `bytes` of the memory that [#tryAcquire] or [#tryAcquireSpare] has acquired.
  void release(long bytes);

  /// The flow control of the stream's responses.
  FlowControl flowControl();

  /// Sets the key that the stream reads or watches. The policy may use the key to divide memory and
  /// CPU time fairly among key prefixes.
  void setKey(ByteString key);

  /// Queues `task` on the call's event loop with low priority, as [CallExecutor#enqueueBackground]
  /// does. The policy may reorder the background tasks of different streams for fairness. A stream
  /// may have at most one background task queued.
  void enqueueBackground(Runnable task);

  /// Reads one chunk of a `RangeStream`, on a thread that the policy chooses.
  ///
  /// @param read reads the chunk. Its argument is the maximum size of the chunk in bytes
  /// @param then receives the chunk on the call's event loop, unless the call has ended
  void readChunk(LongFunction<RangeResult> read, Consumer<RangeResult> then);

  /// Opens a `WatchStream` on `hub` for this call, and charges the stream's memory to this permit.
  ///
  /// @param wake is called on any thread when the stream may have messages; see
  ///     [WatchHub#openStream]
  WatchFlowControl openWatch(WatchHub hub, Runnable wake);
}

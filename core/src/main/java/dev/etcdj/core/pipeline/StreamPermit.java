package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.watch.WatchHub;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// The permit of a streaming call. It ends with [#release].
public interface StreamPermit extends Permit {
  /// Accounts for heap that the stream's handler needs.
  ///
  /// @return false if there is not enough
  boolean tryAcquire(long bytes);

  /// Works like [#tryAcquire], for heap that the handler can do without. It never takes memory from
  /// other calls.
  boolean tryAcquireSpare(long bytes);

  /// Releases a part of the acquired heap.
  void release(long bytes);

  /// The flow control of the stream's responses.
  FlowControl flowControl();

  /// Sets the key that the stream reads or watches. A policy may divide capacity by key.
  void setKey(ByteString key);

  /// Runs `task` on the call's event loop, after more urgent work. A stream has at most one such
  /// task at a time.
  void enqueueBackground(Runnable task);

  /// Reads one chunk of a range, on a thread that the policy chooses.
  ///
  /// @param read gets the maximum size of the chunk in bytes
  /// @param then runs on the call's event loop, unless the call has ended
  void readChunk(LongFunction<RangeResult> read, Consumer<RangeResult> then);

  /// Opens the call's stream of `hub`, with its memory accounted to this permit.
  ///
  /// @param wake see [WatchHub#openStream]
  WatchFlowControl openWatch(WatchHub hub, Runnable wake);
}

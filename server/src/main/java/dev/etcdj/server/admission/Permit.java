package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.admission.memory.ByteCount;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// What [Admission] has granted to one call. [#release] gives all of it back.
@OwnedBy("event-loop")
public final class Permit {
  final RequestClass requestClass;
  final ConnectionCalls connection;

  /// The counter that holds the call's slot; null for a call that runs within another call.
  private @Nullable AtomicInteger slot;

  private boolean counted;

  private final ByteCount parsedRequests;
  private long parsedBytes;

  /// Set once the write has been delayed, which happens at most once.
  @Nullable Runnable cancelDelay;

  Permit(
      RequestClass requestClass,
      ConnectionCalls connection,
      @Nullable AtomicInteger slot,
      ByteCount parsedRequests) {
    this.requestClass = requestClass;
    this.connection = connection;
    this.slot = slot;
    this.parsedRequests = parsedRequests;
    this.counted = slot != null;
    if (counted) {
      connection.begin();
    }
  }

  /// Reserves heap for the request, beyond what it has reserved so far.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException `too many requests`
  public void reserveRequestHeap(long bytes) {
    if (bytes > 0 && !parsedRequests.takeMore(bytes, parsedBytes)) {
      throw RefusalReason.REQUEST_MEMORY.exception();
    }
    parsedBytes += bytes;
  }

  /// Gives back a part of what [#reserveRequestHeap] has reserved.
  public void releaseRequestHeap(long bytes) {
    long released = Math.min(bytes, parsedBytes);
    parsedRequests.giveBack(released);
    parsedBytes -= released;
  }

  /// The call has failed, so its slot is free already: an error needs no flow-control window, and
  /// in a flood the errors that wait for a flush would fill all slots. The call still counts for
  /// its connection.
  public void releaseSlot() {
    if (slot != null) {
      slot.decrementAndGet();
      slot = null;
    }
  }

  /// The call has ended. A second call does nothing.
  public void release() {
    releaseSlot();
    if (counted) {
      counted = false;
      connection.end();
    }
    if (parsedBytes > 0) {
      parsedRequests.giveBack(parsedBytes);
      parsedBytes = 0;
    }
    if (cancelDelay != null) {
      cancelDelay.run();
    }
  }
}

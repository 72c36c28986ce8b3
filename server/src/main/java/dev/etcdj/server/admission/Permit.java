package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.admission.memory.ByteCount;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// What [Admission] has granted to one call. [#release] gives all of it back.
@OwnedBy("event-loop")
public final class Permit {
  final RequestClass requestClass;
  private final ConnectionCalls connection;
  private final OpenCalls openCalls;

  /// The counter that holds the call's slot; null for a call that runs within another call.
  private @Nullable AtomicInteger slot;

  private final ByteCount parsedRequests;
  private long parsedBytes;

  Permit(
      RequestClass requestClass,
      ConnectionCalls connection,
      OpenCalls openCalls,
      @Nullable AtomicInteger slot,
      ByteCount parsedRequests) {
    this.requestClass = requestClass;
    this.connection = connection;
    this.openCalls = openCalls;
    this.slot = slot;
    this.parsedRequests = parsedRequests;
  }

  /// What the request weighs in the [Window], whose limits are parts of the memory for requests.
  /// The heap of a parsed request counts twice, because its share is about half as large.
  public long weight(int wireBytes) {
    return wireBytes + 2 * parsedBytes;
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
  /// in a flood the errors that wait for a flush would fill all slots.
  public void releaseSlot() {
    if (slot != null) {
      openCalls.release(slot, requestClass, connection);
      slot = null;
    }
  }

  /// The call has ended. A second call does nothing.
  public void release() {
    releaseSlot();
    if (parsedBytes > 0) {
      parsedRequests.giveBack(parsedBytes);
      parsedBytes = 0;
    }
  }
}

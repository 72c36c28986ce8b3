package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.transport.call.RequestBudget;
import java.util.concurrent.atomic.AtomicLong;

/// The memory for requests that a transport is reading. The rest of a long request waits unread
/// until all of it has room, so that two partial reads cannot deadlock. When the first bytes of
/// those that wait have used up their memory, the longest queue is refused. Thread-safe.
public final class RequestMemory implements RequestBudget {
  final MemoryQueue queue;
  final AtomicLong resets = new AtomicLong();
  private final MemoryPool pool;

  /// For a port without a member, with a pool of its own.
  public RequestMemory(long poolBytes) {
    this(new MemoryPool(poolBytes, poolBytes));
  }

  RequestMemory(MemoryPool pool) {
    this.pool = pool;
    // A request waits until its client gives up, so the queue needs no clock.
    this.queue = new MemoryQueue(pool, Use.LARGE_REQUESTS, () -> 0);
  }

  @Override
  public boolean begin(long bytes) {
    boolean full = isFull();
    pool.add(Use.ARRIVING_REQUESTS, bytes);
    return !full
        || (pool.freeBytes(Use.ARRIVING_REQUESTS) > 0
            && queue.shed(0, RefusalReason.REQUEST_MEMORY));
  }

  @Override
  public void end(long bytes) {
    pool.add(Use.ARRIVING_REQUESTS, -bytes);
  }

  private boolean isFull() {
    return pool.heldBytes(Use.ARRIVING_REQUESTS)
        > Math.max(pool.availableBytes(Use.ARRIVING_REQUESTS) / 4 * 3, pool.capacityBytes() / 64);
  }

  @Override
  public Rest newRest(Object connection, ByteString key, Runnable granted, Runnable refused) {
    return queue.newReservation(connection, () -> Flow.of("", key), new Reader(granted, refused));
  }

  private record Reader(Runnable resume, Runnable refuse) implements Waiter {
    @Override
    public void granted() {
      resume.run();
    }

    @Override
    public void failed(EtcdException why) {
      refuse.run();
    }
  }

  @Override
  public void countReset() {
    resets.incrementAndGet();
  }

  @Override
  public boolean isWanted() {
    return isFull() || queue.waiting() > 0;
  }

  /// Bytes beyond the first window that are reserved.
  public long admittedBytes() {
    return queue.usedBytes();
  }

  /// All bytes that are counted.
  public long bytes() {
    return pool.heldBytes(Use.ARRIVING_REQUESTS) + admittedBytes();
  }
}

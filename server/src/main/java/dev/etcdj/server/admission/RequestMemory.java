package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.transport.call.RequestBudget;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The memory for requests that a transport is reading. The rest of a long request waits unread
/// until all of it has room, so that two partial reads cannot deadlock. When the first bytes of
/// those that wait have used up their memory, the longest queue is refused. Thread-safe.
public final class RequestMemory implements RequestBudget {
  final MemoryQueue queue;
  final AtomicLong resets = new AtomicLong();
  private final MemoryPool pool;
  private final AtomicLong wideBytes = new AtomicLong();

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
  public Request newRequest(Object connection) {
    return new Held(connection);
  }

  private final class Held implements Request {
    private final Object connection;
    private long arriving;
    private MemoryQueue.@Nullable Reservation rest;

    Held(Object connection) {
      this.connection = connection;
    }

    @Override
    public boolean setArriving(long bytes) {
      boolean full = bytes > arriving && isFull();
      if (bytes != arriving) {
        pool.add(Use.ARRIVING_REQUESTS, bytes - arriving);
        arriving = bytes;
      }
      return !full
          || (pool.freeBytes(Use.ARRIVING_REQUESTS) > 0
              && queue.shed(0, RefusalReason.REQUEST_MEMORY));
    }

    @Override
    public long arriving() {
      return arriving;
    }

    @Override
    public boolean reserve(long bytes, ByteString key, Runnable granted, Runnable refused) {
      if (rest == null) {
        rest =
            queue.newReservation(connection, () -> Flow.of("", key), new Reader(granted, refused));
      }
      return rest.reserve(bytes);
    }

    @Override
    public boolean hasReservation() {
      return rest != null;
    }

    @Override
    public void release() {
      var _ = setArriving(0);
      if (rest != null) {
        rest.release();
        rest = null;
      }
    }
  }

  @Override
  public boolean isFull() {
    return pool.heldBytes(Use.ARRIVING_REQUESTS)
        > Math.max(pool.availableBytes(Use.ARRIVING_REQUESTS) / 4 * 3, pool.capacityBytes() / 64);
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
  public boolean tryWiden() {
    boolean fits =
        pool.isPlentiful(Use.ARRIVING_REQUESTS, wideBytes.get() + CONNECTION_WINDOW_BYTES)
            && pool.isPlentiful(Use.LARGE_REQUESTS, 0);
    wideBytes.addAndGet(fits ? CONNECTION_WINDOW_BYTES : 0);
    return fits;
  }

  @Override
  public void narrowed() {
    wideBytes.addAndGet(-CONNECTION_WINDOW_BYTES);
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

package dev.etcdj.server.admission.memory;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The memory that the index does not use. Everything whose size a client decides is counted here.
///
/// No use has a fixed share. Each may take a fraction of what the others leave, so it can have much
/// when it is alone, and the later stages of a call always find room.
///
/// Thread-safe. Threads that check at the same time may each exceed a limit by one item.
public final class MemoryPool {
  /// What memory is held for. All but [#CALLS] may be in the network buffers, whose direct memory
  /// cannot borrow from the heap.
  public enum Use {
    /// Connections, and open calls with their parsed requests and their watchers.
    CALLS,
    /// The first bytes of incomplete requests, which a client may send unasked.
    ARRIVING_REQUESTS,
    /// The rest of long requests, until their calls end.
    LARGE_REQUESTS,
    /// Short responses that found room at once.
    SMALL_RESPONSES,
    RESPONSES,
    /// Responses of reads that run off the event loops.
    LARGE_READS,
    /// Unread messages of streams that found room at once.
    STREAM_MESSAGES,
    /// Unread messages of streams that had to wait.
    DELAYED_MESSAGES
  }

  private static final Logger LOG = LoggerFactory.getLogger(MemoryPool.class);

  /// The slot for the sum of all uses but [Use#CALLS].
  private static final int BUFFERED = Use.values().length;

  private final long totalBytes;
  private final long bufferBytes;
  private final AtomicLongArray held = new AtomicLongArray(BUFFERED + 1);
  private final AtomicLong connectionBytes = new AtomicLong();
  private final AtomicBoolean wasNegative = new AtomicBoolean();

  /// Set while the member is assembled, read by every thread.
  private volatile LongSupplier indexBytes = () -> 0;

  /// @param totalBytes for the index and all uses together
  /// @param bufferBytes how much of that may be in network buffers
  public MemoryPool(long totalBytes, long bufferBytes) {
    this.totalBytes = totalBytes;
    this.bufferBytes = bufferBytes;
  }

  /// Makes the pool shrink and grow with the index, whose size any thread may ask for.
  public void shareWithIndex(LongSupplier bytes) {
    indexBytes = bytes;
  }

  /// An index above its limit still leaves enough for the calls that delete keys.
  public long capacityBytes() {
    return Math.max(totalBytes - indexBytes.getAsLong(), totalBytes / 8);
  }

  /// How much is left for `use`; negative if the pool is overdrawn.
  public long freeBytes(Use use) {
    long buffered = held.get(BUFFERED);
    long free = capacityBytes() - heldBytes(Use.CALLS) - buffered;
    return use == Use.CALLS ? free : Math.min(free, bufferBytes - buffered);
  }

  /// What neither the index nor clients hold.
  public long freeBytes() {
    return Math.max(0, freeBytes(Use.CALLS));
  }

  /// What requests, responses and watchers hold. It is 0 while no call is open.
  public long callBytes() {
    return heldBytes(Use.CALLS) + held.get(BUFFERED) - connectionBytes.get();
  }

  /// Counts connections that clients have opened. A negative number counts closed ones.
  public void addConnections(int count) {
    long bytes = (long) count * MemoryBudget.CONNECTION_BYTES;
    add(Use.CALLS, bytes);
    connectionBytes.addAndGet(bytes);
  }

  public long heldBytes(Use use) {
    return held.get(use.ordinal());
  }

  /// What the other uses leave to `use`, including what it holds.
  public long availableBytes(Use use) {
    return Math.max(0, freeBytes(use) + heldBytes(use));
  }

  /// What one cache may hold at the moment. Caches are not counted: they live in the free memory,
  /// and trim themselves to this size whenever they grow and on a timer.
  public long cacheBytes() {
    return freeBytes() / 4;
  }

  /// Whether `use` can take `bytes` more and stay within a quarter of what is available to it.
  public boolean isPlentiful(Use use, long bytes) {
    return heldBytes(use) + bytes <= availableBytes(use) / 4;
  }

  /// Counts `bytes` if memory [is plentiful][#isPlentiful].
  public boolean tryAcquire(Use use, long bytes) {
    boolean plentiful = isPlentiful(use, bytes);
    if (plentiful) {
      add(use, bytes);
    }
    return plentiful;
  }

  /// Counts `bytes` whether or not there is room. A negative number gives memory back.
  public void add(Use use, long bytes) {
    long now = held.addAndGet(use.ordinal(), bytes);
    if (now < 0 && !wasNegative.getAndSet(true)) {
      LOG.atError()
          .addKeyValue("use", use)
          .setCause(new IllegalStateException(now + " bytes"))
          .log("the memory pool got back more than it gave; please report this bug");
    }
    assert now >= 0 : use;
    if (use != Use.CALLS) {
      held.addAndGet(BUFFERED, bytes);
    }
  }
}

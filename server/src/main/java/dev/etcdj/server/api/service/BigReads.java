package dev.etcdj.server.api.service;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.ReadTooLargeException;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.RefusalReason;
import dev.etcdj.server.admission.ResponseMemory;
import dev.etcdj.server.admission.Waiter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs reads of large ranges off the event loops. The reading thread also writes the response into
/// the transport's buffers, so no loop stalls, and the read transaction never waits for the client.
///
/// A read reserves a quarter of its [ResponseMemory] until it knows the size of its response. If
/// that size does not fit, the read closes its transaction and runs again when there is room.
/// Flows take turns, and beyond `maxWaiting` a read of the longest queue is refused.
///
/// A response that would take most of the memory passes through the quarter instead: a virtual
/// thread reads it in pages, as fast as the client takes them.
public final class BigReads {
  /// @param maxResponseBytes the largest response on a transport that cannot send it in pieces
  /// @param cachedStoreBytes a larger store may not be in the page cache, so that each value that a
  ///     read touches may have to come from the disk
  public record Limits(int maxWaiting, long maxResponseBytes, long cachedStoreBytes) {
    /// For a store that is always in memory.
    public Limits(int maxWaiting, long maxResponseBytes) {
      this(maxWaiting, maxResponseBytes, Long.MAX_VALUE);
    }

    /// These limits, with no more than `waiting` reads that wait.
    public Limits atMost(int waiting) {
      return new Limits(Math.min(maxWaiting, waiting), maxResponseBytes, cachedStoreBytes);
    }
  }

  /// Reads, and hands the response to `send`, which is done with it when it returns. May block in
  /// the store and may be run again. An [EtcdException] that it throws is the call's error.
  interface Read {
    void run(Consumer<WireMessage> send);
  }

  private final Limits limits;
  private final ResponseMemory memory;
  private final Executor executor;
  private final ColdChunkReads coldChunks = new ColdChunkReads();
  private final BackgroundTurns turns = new BackgroundTurns();

  /// @param executor its threads may block in the store; at most four reads are given to it at once
  public BigReads(Limits limits, ResponseMemory memory, Executor executor) {
    this.limits = limits;
    this.memory = memory;
    this.executor = executor;
  }

  /// Whether reading the store's values may wait for the disk.
  boolean mayBeCold(Backend store) {
    return store.sizeInUseBytes() > limits.cachedStoreBytes();
  }

  /// For the streams that read on the event loops: ranges in chunks, and watchers that catch up.
  BackgroundTurns turns() {
    return turns;
  }

  ColdChunkReads coldChunks() {
    return coldChunks;
  }

  /// Responds to `call` with what `read` builds, when its turn comes. From here on nothing else
  /// responds to it. On the call's loop.
  ///
  /// @param paged builds the same response without its key-values, which it reads when it is
  ///     written. It is used if the response is very large, or if `read` throws
  ///     [ReadTooLargeException]
  void submit(UnaryCall<?> call, Read read, Supplier<WireMessage> paged) {
    Job job = new Job(call, read, paged);
    call.onClose(job::callClosed);
    if (job.reservation.reserve(memory.limit() / 4, 0)) {
      job.granted();
    } else {
      memory.shed(limits.maxWaiting(), RefusalReason.READ_QUEUE);
    }
  }

  /// Runs `progress` whenever a piece of the message has been written.
  private record Observed(WireMessage message, Runnable progress) implements WireMessage {
    private static final int PIECE_BYTES = 128 << 10;

    @Override
    public int serializedSize() {
      return message.serializedSize();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      OutputStream pieces =
          new OutputStream() {
            @Override
            public void write(int one) throws IOException {
              out.writeRawByte(one);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
              out.writeRawBytes(bytes, from, length);
              progress.run();
            }
          };
      CodedOutputStream buffered = CodedOutputStream.newInstance(pieces, PIECE_BYTES);
      message.writeTo(buffered);
      buffered.flush();
    }
  }

  private final class Job implements Waiter, Runnable {
    private final UnaryCall<?> call;
    private final Read read;
    private final Supplier<WireMessage> paged;
    private final ResponseMemory.Reservation reservation;

    /// One for the open call and one for each run; the last one releases the reservation. A reader
    /// that still writes the response of a closed call still uses the memory.
    private final AtomicInteger users = new AtomicInteger(1);

    // Written by the call's loop, read by the reader.
    private volatile boolean closed;

    /// Whether `read` has turned out to be too large. Used by one run at a time.
    private boolean needsPages;

    Job(UnaryCall<?> call, Read read, Supplier<WireMessage> paged) {
      this.paged = paged;
      this.call = call;
      this.read = read;
      this.reservation =
          memory.newReservation(call.connection(), call::flow, call::disconnect, this);
    }

    @Override
    public void granted() {
      users.incrementAndGet();
      try {
        executor.execute(this);
      } catch (RejectedExecutionException stopping) {
        call.failed(CallErrors.stopped());
        leave();
      }
    }

    @Override
    public void failed(EtcdException why) {
      call.failed(why);
    }

    @Override
    public void run() {
      try {
        if (!closed) {
          if (call instanceof UnaryLifecycle<?> lifecycle) {
            lifecycle.record().admitted();
          }
          respond();
        }
      } catch (EtcdException e) {
        reservation.release();
        call.failed(e);
      } catch (RuntimeException e) {
        reservation.release();
        call.loop().enqueue(() -> CallErrors.thrown(call, "big read", e));
      } finally {
        leave();
      }
    }

    private void respond() {
      if (!needsPages && readInPlace()) {
        return;
      }
      needsPages = true;
      WireMessage response = paged.get();
      if (isSentInPieces(response)) {
        sendInPieces(response);
      } else {
        send(response);
      }
    }

    /// @return false if the response has to be read in pages
    private boolean readInPlace() {
      boolean[] tooLarge = {false};
      try {
        read.run(
            response -> {
              tooLarge[0] = isSentInPieces(response);
              if (!tooLarge[0]) {
                send(response);
              }
            });
      } catch (ReadTooLargeException e) {
        return false;
      }
      return !tooLarge[0];
    }

    private boolean isSentInPieces(WireMessage response) {
      return call.canPace() && response.serializedSize() > memory.limit() / 4 * 3;
    }

    private void sendInPieces(WireMessage response) {
      // A run after a wait holds the size of the response that it saw before.
      if (!reservation.resize(memory.limit() / 4)) {
        return;
      }
      users.incrementAndGet();
      WireMessage observed =
          new Observed(response, reservation.sendingInPieces(response.serializedSize()));
      Thread.ofPlatform()
          .daemon()
          .name("paged-read")
          .start(
              () -> {
                try {
                  call.replyHere(observed, true);
                } finally {
                  leave();
                }
              });
    }

    private void send(WireMessage response) {
      long bytes = response.serializedSize();
      if (bytes > limits.maxResponseBytes()) {
        throw new EtcdException(
            RpcError.Code.RESOURCE_EXHAUSTED,
            "trying to send message larger than max (%d vs. %d)"
                .formatted(bytes, limits.maxResponseBytes()));
      }
      if (!closed && reservation.resize(bytes)) {
        call.replyHere(response, false);
        reservation.sending();
      }
    }

    void callClosed() {
      closed = true;
      leave();
    }

    private void leave() {
      if (users.decrementAndGet() == 0) {
        reservation.release();
      }
    }
  }
}

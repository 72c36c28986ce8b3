package dev.etcdj.server.api.service.maintenance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.proto.files.Digests;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.WorkerThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One `Maintenance.Snapshot`: the state of one moment as a bbolt file in messages of 32 KiB, then
/// its SHA-256 (MAINT-15..18).
///
/// A thread of its own reads the file and is [#CHUNKS_AHEAD] messages ahead of the caller at most.
/// A caller that takes nothing for [#STALL_NANOS] loses the call, because the rest of its
/// file may wait on this member's disk. Only a few backups run at once, but one whose caller pauses
/// makes way for the next while memory is plentiful.
final class SnapshotHandler implements StreamHandler<SnapshotRequest>, ReadCallback {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotHandler.class);
  private static final long STALL_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The buffers and threads of one backup.
  private static final int HELD_BYTES = 4 << 20;

  private static final int CHUNK_BYTES = 32 << 10;
  private static final int CHUNKS_AHEAD = 16;

  private final MaintenanceOperations.Snapshot operation;
  private final String version;
  private final StreamCall call;
  private final Access access;
  private final Semaphore room = new Semaphore(CHUNKS_AHEAD);

  /// Whether the request has arrived. On the call's loop.
  private boolean requested;

  /// Sent while there was no room in the transport. On the call's loop.
  private int unread;

  /// When the caller last had room, or took a message. On the call's loop.
  private long movedNanos;

  private final AtomicBoolean hasSlot = new AtomicBoolean(true);

  /// Written on the call's loop, read by the thread that sends.
  private volatile boolean ended;

  SnapshotHandler(
      MaintenanceOperations.Snapshot operation, String version, StreamCall call, Access access) {
    this.operation = operation;
    this.version = version;
    this.call = call;
    this.access = access;
    call.request(2);
  }

  @Override
  public void onRequest(SnapshotRequest request) {
    requested = true;
  }

  @Override
  public void onHalfClose() {
    // The audit log sees only requests, so a call without one must not get the store.
    if (requested) {
      begin();
    } else {
      call.fail(new EtcdException(RpcError.Code.INTERNAL, "half-closed without a request"));
    }
  }

  @Override
  public void ready() {
    call.loop().execute(this::begin);
  }

  @Override
  public void failed(EtcdException why) {
    call.failed(why);
  }

  private void begin() {
    if (call.hasEnded()
        || access.authorizeStream(operation, SnapshotRequest.getDefaultInstance(), call, this)
            == null) {
      return;
    }
    operation.queue.begin(call, this::start);
  }

  private void start() {
    call.sendHeaders();
    movedNanos = operation.timers.nanoTime();
    var _ =
        operation
            .snapshots
            .get()
            .whenComplete(
                (source, failure) -> {
                  if (failure != null) {
                    releaseSlot();
                    call.failed(CallErrors.stopped());
                  } else {
                    lookLater();
                    // While the caller keeps up this never blocks, so a virtual thread would keep
                    // its carrier from other backups.
                    if (!WorkerThreads.tryStart("snapshot-save", () -> send(source))) {
                      call.failed(RefusalReason.MAINTENANCE.exception());
                      releaseSlot();
                      source.close();
                    }
                  }
                });
  }

  /// Any thread.
  private void releaseSlot() {
    if (hasSlot.getAndSet(false)) {
      operation.queue.end();
    }
  }

  private void lookLater() {
    var _ = operation.timers.after(CHECK_NANOS, () -> call.loop().execute(this::endIfStalled));
  }

  private void endIfStalled() {
    if (call.hasEnded()) {
      return;
    }
    long now = operation.timers.nanoTime();
    movedNanos = call.isReady() ? now : movedNanos;
    long stalledNanos = now - movedNanos;
    if (stalledNanos > CHECK_NANOS && hasSlot.get() && operation.paused.tryAcquire()) {
      if (call.permit().tryAcquireSpare(HELD_BYTES)) {
        call.onClose(operation.paused::release);
        releaseSlot();
      } else {
        operation.paused.release();
      }
    }
    if (stalledNanos < STALL_NANOS) {
      lookLater();
    } else {
      giveUp(RpcError.Code.DEADLINE_EXCEEDED, "the receiver has taken nothing for 5 minutes");
    }
  }

  /// Any thread.
  private void giveUp(RpcError.Code code, String why) {
    LOG.atWarn().addKeyValue("error", why).log("failed to send database snapshot to client");
    call.failed(new EtcdException(code, "etcdserver: cannot send the snapshot: " + why));
  }

  private void send(SnapshotSource source) {
    try (source) {
      Chunks chunks = new Chunks(source.bytes());
      LOG.atInfo()
          .addKeyValue("total-bytes", source.bytes())
          .addKeyValue("size", ByteSizes.format(source.bytes()))
          .log("sending database snapshot to client");
      warnIfAboveQuota(source.bytes());
      source.writeTo(chunks);
      chunks.finish();
      LOG.atInfo()
          .addKeyValue("total-bytes", source.bytes())
          .addKeyValue("size", ByteSizes.format(source.bytes()))
          .log("successfully sent database snapshot to client");
      call.loop().execute(call::complete);
    } catch (IOException | RuntimeException | InvariantViolation failure) {
      if (!ended) {
        giveUp(RpcError.Code.INTERNAL, String.valueOf(failure.getMessage()));
      }
    } finally {
      releaseSlot();
    }
  }

  private void warnIfAboveQuota(long bytes) {
    String shortage = operation.space.etcdQuota().shortage();
    if (shortage != null) {
      LOG.atWarn()
          .addKeyValue("total-bytes", bytes)
          .addKeyValue("reason", shortage)
          .addKeyValue("remedy", "raise --quota-backend-bytes on an etcd that restores this backup")
          .log("the backup would exceed the quota in etcd, which does not compress values");
    }
  }

  @Override
  public void onReady() {
    room.release(unread);
    unread = 0;
  }

  @Override
  public void onEnd() {
    ended = true;
    room.release(CHUNKS_AHEAD);
  }

  /// Cuts what is written into messages.
  private final class Chunks extends OutputStream {
    private final MessageDigest digest = Digests.sha256();
    /// Used in turn: one fills, the others are on their way to the call's loop, which copies them.
    private final byte[][] chunks = new byte[CHUNKS_AHEAD + 1][CHUNK_BYTES];

    private byte[] chunk = chunks[0];
    private int sent;
    private int filled;
    private long remaining;

    Chunks(long bytes) {
      remaining = bytes;
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      digest.update(bytes, from, length);
      int at = from;
      while (at < from + length) {
        int taken = Math.min(CHUNK_BYTES - filled, from + length - at);
        System.arraycopy(bytes, at, chunk, filled, taken);
        filled += taken;
        at += taken;
        if (filled == CHUNK_BYTES) {
          sendChunk();
        }
      }
    }

    private void sendChunk() throws IOException {
      remaining -= filled;
      sendBlob(UnsafeByteOperations.unsafeWrap(chunk, 0, filled));
      filled = 0;
      chunk = chunks[++sent % chunks.length];
    }

    /// Sends what is left, then the digest.
    void finish() throws IOException {
      if (filled > 0) {
        sendChunk();
      }
      sendBlob(UnsafeByteOperations.unsafeWrap(digest.digest()));
    }

    private void sendBlob(ByteString blob) throws IOException {
      room.acquireUninterruptibly();
      if (ended) {
        throw new IOException("the caller is gone");
      }
      WireMessage message =
          WireMessage.of(
              SnapshotResponse.newBuilder()
                  .setRemainingBytes(remaining)
                  .setBlob(blob)
                  .setVersion(version)
                  .build());
      call.loop().execute(() -> deliver(message));
    }

    private void deliver(WireMessage message) {
      if (call.hasEnded()) {
        return;
      }
      call.send(message);
      movedNanos = operation.timers.nanoTime();
      if (call.isReady()) {
        room.release();
      } else {
        unread++;
      }
    }
  }
}

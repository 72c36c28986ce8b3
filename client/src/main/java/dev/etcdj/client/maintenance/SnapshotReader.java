package dev.etcdj.client.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads a snapshot chunk by chunk. Flow control holds the member back, so a slow reader uses no
/// extra memory.
///
/// ```java
/// try (OutputStream out = Files.newOutputStream(backup)) {
///   client.maintenance().snapshot().transferTo(out);
/// }
/// ```
///
/// Thread: one caller at a time.
public final class SnapshotReader implements AutoCloseable {
  private final Calls calls;

  /// Null before the first piece is asked for.
  @GuardedBy("this")
  private @Nullable ClientCall<SnapshotRequest, SnapshotResponse> call;

  @GuardedBy("this")
  private boolean closed;

  @GuardedBy("this")
  private @Nullable CompletableFuture<Optional<Part>> awaited;

  @GuardedBy("this")
  private @Nullable Status end;

  /// One chunk.
  ///
  /// @param bytes the next bytes of the snapshot
  /// @param serverVersion the version of the sending member; empty: not reported
  /// @param remainingBytes the bytes after this chunk, not counting the final checksum
  public record Part(ByteString bytes, String serverVersion, long remainingBytes) {}

  SnapshotReader(Calls calls) {
    this.calls = calls;
  }

  /// Opens a stream and asks for its first piece.
  private synchronized CompletableFuture<Optional<Part>> start() {
    if (closed) {
      return CompletableFuture.failedFuture(RpcError.CONTEXT_CANCELED.exception());
    }
    end = null;
    call = calls.stream(MaintenanceGrpc.getSnapshotMethod());
    call.start(new Answers(), new Metadata());
    call.sendMessage(SnapshotRequest.getDefaultInstance());
    call.halfClose();
    return next();
  }

  /// Returns the next chunk, or empty after the last one. Call it again only after the future has
  /// completed.
  ///
  /// @return a future that fails with `EtcdException` if the stream broke; the data read so far is
  ///     then incomplete
  public CompletableFuture<Optional<Part>> next() {
    CompletableFuture<Optional<Part>> next = new CompletableFuture<>();
    Status known;
    ClientCall<SnapshotRequest, SnapshotResponse> open;
    synchronized (this) {
      open = call;
      known = end;
      awaited = next;
    }
    if (open == null) {
      return calls.loggedIn(this::start);
    }
    if (known == null) {
      open.request(1);
    } else {
      complete(next, known);
    }
    return next;
  }

  /// Waits for all chunks, writes them to `out` and closes this reader.
  ///
  /// @throws EtcdException if the stream broke; the written data is then incomplete
  public void transferTo(OutputStream out) throws IOException, InterruptedException {
    try (this) {
      for (Optional<Part> part = Futures.await(next());
          part.isPresent();
          part = Futures.await(next())) {
        part.get().bytes().writeTo(out);
      }
    }
  }

  /// Stops reading.
  @Override
  public void close() {
    ClientCall<SnapshotRequest, SnapshotResponse> open;
    synchronized (this) {
      closed = true;
      open = call;
    }
    if (open != null) {
      open.cancel("closed", null);
    }
  }

  private static void complete(CompletableFuture<Optional<Part>> next, Status end) {
    if (end.isOk()) {
      next.complete(Optional.empty());
    } else {
      next.completeExceptionally(Errors.of(end));
    }
  }

  /// What comes on the stream.
  private final class Answers extends ClientCall.Listener<SnapshotResponse> {
    @Override
    public void onMessage(SnapshotResponse message) {
      CompletableFuture<Optional<Part>> next;
      synchronized (SnapshotReader.this) {
        next = awaited;
      }
      if (next != null) {
        next.complete(
            Optional.of(
                new Part(message.getBlob(), message.getVersion(), message.getRemainingBytes())));
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      CompletableFuture<Optional<Part>> next;
      synchronized (SnapshotReader.this) {
        end = status;
        next = awaited;
      }
      if (next != null) {
        complete(next, status); // says nothing to one that has its piece
      }
    }
  }
}

package dev.etcdj.server.transport.port;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.call.LoopScheduler;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.call.Statuses;
import dev.etcdj.server.transport.port.GoStyleServices.Unreadable;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/// Inflates the requests of a gzip call, with grpc-go's errors.
///
/// A kilobyte on the wire can become a megabyte, which flow control cannot hold back. So the one
/// request of a call stays compressed until the [RequestBudget] has memory for all of it. The
/// messages of a stream are inflated at once, because its handler requests them one by one.
@OwnedBy("event-loop")
final class InflatingListener extends SimpleForwardingServerCallListener<Object> {
  /// A request in gzip format.
  record Compressed(byte[] bytes) {}

  /// So much of a request is searched for the key that decides its flow.
  private static final int START_BYTES = 1 << 10;

  private final ServerCall<?, ?> call;
  private final Function<InputStream, Object> parser;
  private final int maxBytes;
  private final RequestBudget.Request memory;
  private @Nullable Compressed held;
  private boolean ended;

  /// @param next takes what `parser` returns, or an [Unreadable]
  InflatingListener(
      ServerCall.Listener<Object> next,
      ServerCall<?, ?> call,
      Function<InputStream, Object> parser,
      int maxBytes,
      RequestBudget memory) {
    super(next);
    this.call = call;
    this.parser = parser;
    this.maxBytes = maxBytes;
    this.memory =
        memory.newRequest(
            Objects.requireNonNull(call.getAttributes().get(ConnectionAttributes.STREAMS)));
  }

  @Override
  public void onMessage(Object message) {
    if (ended) {
      return;
    }
    if (held != null) {
      refuse(Status.INTERNAL.withDescription("more than one request message for a unary call"));
    } else if (!(message instanceof Compressed request)) {
      super.onMessage(message);
    } else if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      held = request;
    } else {
      deliver(request, measure(request));
    }
  }

  @Override
  public void onHalfClose() {
    Compressed request = held;
    held = null;
    if (request == null) {
      super.onHalfClose();
      return;
    }
    int length = measure(request);
    Runnable serve =
        () -> {
          var _ = memory.setArriving(0);
          deliver(request, length);
          if (!ended) {
            super.onHalfClose();
          }
        };
    // RequestFlow has reserved the maximum for a request that was long on the wire. A second wait
    // could deadlock.
    if (length <= RequestBudget.WINDOW_BYTES
        || request.bytes.length > RequestBudget.WINDOW_BYTES
        || reserve(request, length, serve)) {
      serve.run();
    }
  }

  /// @return false if the request waits for `granted`, or was refused
  private boolean reserve(Compressed request, int length, Runnable granted) {
    LoopScheduler loop = LoopScheduler.current();
    Runnable refused = () -> refuse(Statuses.of(RpcError.REQUEST_TOO_MANY_REQUESTS.exception()));
    ByteString key = FirstKey.of(ByteBuffer.wrap(inflate(request, START_BYTES)));
    if (memory.reserve(length, key, () -> loop.enqueue(granted), () -> loop.enqueue(refused))) {
      return true;
    }
    if (!memory.setArriving(request.bytes.length)) {
      refused.run();
    }
    return false;
  }

  /// Returns the inflated length, or 0 after it has refused the request.
  private int measure(Compressed request) {
    boolean hasHeader = false;
    try (InputStream in = open(request)) {
      hasHeader = true;
      long length = in.skip(maxBytes);
      if (in.read() < 0) {
        return (int) length;
      }
      refuse(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "grpc: received message after decompression larger than max " + maxBytes));
    } catch (IOException malformed) {
      String cause = malformed instanceof EOFException ? "unexpected EOF" : malformed.getMessage();
      refuse(
          Status.INTERNAL.withDescription(
              hasHeader
                  ? "grpc: failed to read decompressed data: " + cause
                  : "grpc: failed to decompress the message: gzip: invalid header"));
    }
    return 0;
  }

  private void deliver(Compressed request, int length) {
    if (!ended) {
      super.onMessage(parser.apply(new ByteArrayInputStream(inflate(request, length))));
    }
  }

  /// Returns the first `length` bytes of a request that was measured.
  private static byte[] inflate(Compressed request, int length) {
    try (InputStream in = open(request)) {
      byte[] bytes = new byte[length];
      ByteStreams.readFully(in, bytes);
      return bytes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static InputStream open(Compressed request) throws IOException {
    return new GZIPInputStream(new ByteArrayInputStream(request.bytes));
  }

  private void refuse(Status status) {
    if (!ended) {
      end();
      super.onMessage(new Unreadable(status));
    }
  }

  @Override
  public void onCancel() {
    end();
    super.onCancel();
  }

  @Override
  public void onComplete() {
    end();
    super.onComplete();
  }

  private void end() {
    ended = true;
    held = null;
    memory.release();
  }
}

package dev.etcdj.server.transport.direct;

import dev.etcdj.server.transport.call.Gzip;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A call on one HTTP/2 stream, as its handler sees it. It ends exactly once, when the stream
/// closes or before. Its headers and trailers carry the status alone, as etcd's do.
///
/// The event loop's, unless a subclass says otherwise.
abstract sealed class DirectCall<Q, R> extends ServerCall<Q, R>
    permits DirectUnaryCall, DirectStreamCall {
  private static final Logger LOG = LoggerFactory.getLogger(DirectCall.class);

  /// An event loop needs some 10 ms to compress this much. Larger responses would stall its calls.
  private static final int MAX_COMPRESSED_ON_LOOP_BYTES = 1 << 20;

  final Http2Stream stream;
  final AnswerWriter answers;
  private final ServerMethodDefinition<Q, R> method;
  private final Attributes attributes;
  private final ServerStreamTracer tracer;
  private final DirectMethods methods;
  private final RequestReader requests = new RequestReader(this);

  /// Whether the call uses gzip. It is set before the handler starts.
  boolean compressed;

  /// Set by whoever closes the call.
  @Nullable Status status;

  /// Done when the status has reached the socket.
  @Nullable ChannelFuture sent;

  /// The handler, until the call has ended.
  @Nullable Listener<Q> listener;

  private Status abortedWith = Status.CANCELLED;
  private boolean ended;

  /// Read by whoever answers.
  private volatile boolean cancelled;

  DirectCall(
      ServerMethodDefinition<Q, R> method,
      Http2Stream stream,
      Attributes attributes,
      ServerStreamTracer tracer,
      AnswerWriter answers,
      DirectMethods methods) {
    this.methods = methods;
    this.method = method;
    this.stream = stream;
    this.attributes = attributes;
    this.tracer = tracer;
    this.answers = answers;
  }

  /// Starts the handler, in the context that the tracers want.
  final void start(Metadata metadata) {
    Context context = tracer.filterContext(Context.ROOT);
    if (context.equals(Context.ROOT)) {
      startHandler(metadata);
    } else {
      context.run(() -> startHandler(metadata));
    }
  }

  private void startHandler(Metadata metadata) {
    try {
      tracer.serverCallStarted(new Info());
      Listener<Q> handler = method.getServerCallHandler().startCall(this, metadata);
      listener = handler;
      if (this instanceof DirectStreamCall) {
        handler.onReady();
      }
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  @Override
  public final void setCompression(String encoding) {
    compressed = encoding.equals(Gzip.NAME);
  }

  private final class Info extends ServerStreamTracer.ServerCallInfo<Q, R> {
    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public @Nullable String getAuthority() {
      return null;
    }
  }

  /// Takes the contents of a DATA frame, which the caller releases.
  final void received(ByteBuf data, int padding, boolean ends) {
    requests.received(data, padding, ends);
  }

  @Override
  public final void request(int messages) {
    requests.request(messages);
  }

  /// Whether the handler still takes requests.
  final boolean isOpen() {
    return status == null && listener != null;
  }

  /// Checks the prefix of a request, and closes the call if it is refused.
  final boolean accept(int flags, long length) {
    Status refusal = methods.refusal(flags, length, compressed);
    if (refusal != null) {
      finish(refusal);
    }
    return refusal == null;
  }

  /// Gives the handler a request of `length` bytes, and moves `from` behind it.
  final void deliver(ByteBuf from, int length, boolean gzipped) {
    int end = from.readerIndex() + length;
    tracer.inboundMessage(0);
    tracer.inboundWireSize(length);
    try {
      // As in grpc-java, a compressed message is one without a known length.
      InputStream bytes =
          gzipped ? new ByteBufInputStream(from, length) : new Request(from, length);
      Q request = getMethodDescriptor().parseRequest(bytes);
      from.readerIndex(end);
      if (listener != null) {
        listener.onMessage(request);
      }
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  /// The client has ended its side of the stream.
  ///
  /// @param truncated whether it did so in the middle of a message
  final void halfClosed(boolean truncated) {
    try {
      if (truncated) {
        finish(Status.INTERNAL.withDescription("unexpected EOF"));
      } else if (listener != null) {
        listener.onHalfClose();
      }
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  private static final class Request extends ByteBufInputStream implements KnownLength {
    Request(ByteBuf from, int length) {
      super(from, length);
    }
  }

  /// Null when there is no memory for it; the call is closed then.
  ///
  /// @param sink see [AnswerBody#of]
  final @Nullable AnswerBody encode(R message, AnswerBody.@Nullable Sink sink) {
    try {
      InputStream plain = getMethodDescriptor().streamResponse(message);
      // As in grpc-go, an empty message is not compressed.
      AnswerBody body =
          compressed && plain.available() > 0
              ? AnswerBody.of(compress(message, plain.available()), true, answers.allocator(), sink)
              : AnswerBody.of(plain, false, answers.allocator(), sink);
      tracer.outboundMessage(0);
      tracer.outboundWireSize(body.messageBytes());
      return body;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (OutOfMemoryError noBuffers) {
      LOG.atError().addKeyValue("error", noBuffers.getMessage()).log("no memory for a response");
      finish(Status.INTERNAL.withDescription("no memory for the response"));
      return null;
    }
  }

  private InputStream compress(R message, int bytes) throws IOException {
    boolean stalls = bytes > MAX_COMPRESSED_ON_LOOP_BYTES && answers.loop().inEventLoop();
    return new CompressedMessage(
        () -> getMethodDescriptor().streamResponse(message),
        stalls ? Gzip.STORED : Gzip.FAST,
        this::isCancelled);
  }

  @Override
  public final void close(Status outcome, Metadata trailers) {
    finish(outcome);
  }

  /// Closes the call, unless it is closed.
  abstract void finish(Status outcome);

  /// The handler has thrown.
  private void failed(RuntimeException bug) {
    LOG.error("a call failed", bug);
    finish(Status.UNKNOWN);
  }

  /// The port has reset the stream. A response that is on its way holds its memory until the stream
  /// closes.
  final void aborted(Status why) {
    if (isSendingResponse()) {
      abortedWith = why;
    } else {
      end(why, false);
    }
  }

  boolean isSendingResponse() {
    return sent != null;
  }

  final void streamClosed() {
    requests.discard();
    if (sent != null && !sent.isDone()) {
      // The client's last frame may close the stream before the status is flushed.
      sent.addListener(_ -> streamClosed());
    } else if (status != null && sent != null && sent.isSuccess()) {
      end(status, true);
    } else {
      end(abortedWith, false);
    }
  }

  private void end(Status outcome, boolean answered) {
    if (ended) {
      return;
    }
    ended = true;
    cancelled = !answered;
    tracer.streamClosed(outcome);
    Listener<Q> handler = listener;
    listener = null;
    if (handler != null && answered) {
      handler.onComplete();
    } else if (handler != null) {
      handler.onCancel();
    }
  }

  /// Whether anything may still be written to the stream.
  final boolean isWritable() {
    return !ended && sent == null && !stream.isResetSent();
  }

  @Override
  public final boolean isCancelled() {
    return cancelled;
  }

  @Override
  public final Attributes getAttributes() {
    return attributes;
  }

  @Override
  public final MethodDescriptor<Q, R> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}

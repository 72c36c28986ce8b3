package dev.etcdj.server.transport.direct;

import io.grpc.Attributes;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.function.Consumer;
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

  final Http2Stream stream;
  final AnswerWriter answers;
  private final ServerMethodDefinition<Q, R> method;
  private final Attributes attributes;
  private final ServerStreamTracer tracer;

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
      AnswerWriter answers) {
    this.method = method;
    this.stream = stream;
    this.attributes = attributes;
    this.tracer = tracer;
    this.answers = answers;
  }

  /// Has the handler take the call, or refuse it.
  final Listener<Q> begin(RequestHead head) {
    tracer.serverCallStarted(new Info());
    Listener<Q> handler = method.getServerCallHandler().startCall(this, head.metadata());
    listener = handler;
    return handler;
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

  /// Reads a request of `length` bytes, and moves `from` behind it.
  final Q parse(ByteBuf from, int length) {
    int end = from.readerIndex() + length;
    tracer.inboundMessage(0);
    tracer.inboundWireSize(length);
    Q request = getMethodDescriptor().parseRequest(new Request(from, length));
    from.readerIndex(end);
    return request;
  }

  private static final class Request extends ByteBufInputStream implements KnownLength {
    Request(ByteBuf from, int length) {
      super(from, length);
    }
  }

  /// Null when there is no memory for it; the call is closed then.
  ///
  /// @param sink see [AnswerBody#of]
  final @Nullable AnswerBody encode(R message, @Nullable Consumer<ByteBuf> sink) {
    try {
      AnswerBody body =
          AnswerBody.of(getMethodDescriptor().streamResponse(message), answers.allocator(), sink);
      tracer.outboundMessage(0);
      tracer.outboundWireSize(body.messageBytes());
      return body;
    } catch (OutOfMemoryError noBuffers) {
      LOG.atError().addKeyValue("error", noBuffers.getMessage()).log("no memory for a response");
      finish(Status.INTERNAL.withDescription("no memory for the response"));
      return null;
    }
  }

  /// Closes the call, unless it is closed.
  abstract void finish(Status outcome);

  /// The handler has thrown.
  final void failed(RuntimeException bug) {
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

  /// The status has reached the socket, or never will.
  void streamClosed() {
    if (status != null && sent != null && sent.isSuccess()) {
      end(status, true);
    } else {
      end(abortedWith, false);
    }
  }

  final void end(Status outcome, boolean answered) {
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

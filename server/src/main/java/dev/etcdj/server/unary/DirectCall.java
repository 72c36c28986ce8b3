package dev.etcdj.server.unary;

import io.grpc.Attributes;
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
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A unary call on one HTTP/2 stream, as its handler sees it. The answer leaves as a whole when the
/// call is closed. Its headers and trailers carry the status alone, as etcd's do.
///
/// One thread at a time may answer; all else is the event loop's.
final class DirectCall<Q, R> extends ServerCall<Q, R> {
  private static final Logger LOG = LoggerFactory.getLogger(DirectCall.class);

  private final ServerMethodDefinition<Q, R> method;
  private final Http2Stream stream;
  private final Attributes attributes;
  private final ServerStreamTracer tracer;
  private final AnswerWriter answers;

  // Of whoever answers, until the call is handed to `answers`.
  private @Nullable AnswerBody body;
  private @Nullable Status status;

  private @Nullable Listener<Q> listener;
  private @Nullable Future<?> deadline;
  private @Nullable ChannelFuture sent;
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

  /// Gives the handler the whole request.
  void start(RequestHead head, ByteBuf message) {
    if (head.timeoutNanos() != RequestHead.NO_TIMEOUT) {
      deadline = answers.loop().schedule(this::expire, head.timeoutNanos(), TimeUnit.NANOSECONDS);
    }
    tracer.serverCallStarted(new Info());
    try {
      Listener<Q> handler = method.getServerCallHandler().startCall(this, head.metadata());
      listener = handler;
      if (status == null) {
        tracer.inboundMessage(0);
        tracer.inboundWireSize(message.readableBytes());
        handler.onMessage(getMethodDescriptor().parseRequest(new Request(message)));
        handler.onHalfClose();
      }
    } catch (RuntimeException bug) {
      LOG.error("a call failed", bug);
      finish(Status.UNKNOWN);
    }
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

  private static final class Request extends ByteBufInputStream implements KnownLength {
    Request(ByteBuf message) {
      super(message);
    }
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R message) {
    try {
      AnswerBody encoded =
          AnswerBody.of(getMethodDescriptor().streamResponse(message), answers.allocator());
      body = encoded;
      tracer.outboundMessage(0);
      tracer.outboundWireSize(encoded.messageBytes());
    } catch (OutOfMemoryError noBuffers) {
      finish(Status.RESOURCE_EXHAUSTED.withDescription("no memory for the answer"));
    }
  }

  @Override
  public void close(Status outcome, Metadata trailers) {
    finish(outcome);
  }

  private void finish(Status outcome) {
    if (status == null) {
      status = outcome;
      try {
        answers.add(this);
      } catch (RejectedExecutionException portClosed) {
        dropBody();
      }
    }
  }

  /// The turn of its answer has come.
  void write() {
    if (!ended && status != null && !stream.isResetSent()) {
      sent = answers.write(stream, body, status);
      body = null;
    }
    dropBody();
  }

  private void dropBody() {
    if (body != null) {
      body.release();
      body = null;
    }
  }

  /// An answer that is on its way holds its memory until the stream closes.
  private void expire() {
    if (sent == null) {
      end(Status.DEADLINE_EXCEEDED, false);
    }
    if (sent == null || answers.waitsForWindow(stream)) {
      answers.reset(stream);
    }
  }

  /// The answer has reached the socket, or never will.
  void streamClosed() {
    if (status != null && sent != null && sent.isSuccess()) {
      end(status, true);
    } else {
      end(Status.CANCELLED, false);
    }
  }

  private void end(Status outcome, boolean answered) {
    if (ended) {
      return;
    }
    ended = true;
    if (deadline != null) {
      deadline.cancel(false);
    }
    tracer.streamClosed(outcome);
    if (listener == null) {
      return;
    }
    if (answered) {
      listener.onComplete();
    } else {
      cancelled = true;
      listener.onCancel();
    }
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}

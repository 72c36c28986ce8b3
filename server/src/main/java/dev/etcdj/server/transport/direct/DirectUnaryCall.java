package dev.etcdj.server.transport.direct;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// A unary call. Its response is sent when the call is closed. If another thread encodes a large
/// response, the event loop sends the first buffers meanwhile.
///
/// One thread at a time may answer; all else is the event loop's.
final class DirectUnaryCall<Q, R> extends DirectCall<Q, R> {
  /// Of whoever answers, until the call is handed to `answers`.
  private @Nullable AnswerBody body;

  DirectUnaryCall(
      ServerMethodDefinition<Q, R> method,
      Http2Stream stream,
      Attributes attributes,
      ServerStreamTracer tracer,
      AnswerWriter answers) {
    super(method, stream, attributes, tracer, answers);
  }

  /// Gives the handler the whole request.
  void start(RequestHead head, ByteBuf message) {

    try {
      Listener<Q> handler = begin(head);
      if (status == null) {
        handler.onMessage(parse(message, message.readableBytes()));
        handler.onHalfClose();
      }
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R message) {
    AnswerBody encoded = encode(message, answers.loop().inEventLoop() ? null : this::sendPart);
    if (encoded != null) {
      body = encoded;
    }
  }

  /// Never waits for the client, because the caller may hold a read transaction. The caller's
  /// reservation for the whole response bounds the buffers that queue up.
  private void sendPart(ByteBuf part) {
    try {
      answers.loop().execute(() -> writePart(part));
    } catch (RejectedExecutionException portClosed) {
      part.release();
    }
  }

  private void writePart(ByteBuf part) {
    if (isWritable()) {
      answers.writePart(stream, part);
    } else {
      part.release();
    }
  }

  @Override
  boolean isSendingResponse() {
    return super.isSendingResponse() || stream.isHeadersSent();
  }

  @Override
  public void close(Status outcome, Metadata trailers) {
    finish(outcome);
  }

  @Override
  void finish(Status outcome) {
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
    if (status != null && isWritable()) {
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
}

package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.transport.call.SendWindow;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// A unary call. Its response is sent when the call is closed. If another thread encodes a large
/// response, the event loop sends the first buffers meanwhile.
///
/// One thread at a time may answer; all else is the event loop's.
final class DirectUnaryCall<Q, R> extends DirectCall<Q, R>
    implements SendWindow.Paced, AnswerBody.Sink {
  /// Buffers of a paced response that may wait for the client.
  private static final int WINDOW_PIECES = 4;

  private static final int PACED_PIECE_BYTES = 32 << 10;

  /// Null unless the response is paced. Set by whoever answers, read by the event loop.
  private volatile @Nullable SendWindow window;

  /// Of whoever answers, until the call is handed to `answers`.
  private @Nullable AnswerBody body;

  DirectUnaryCall(
      ServerMethodDefinition<Q, R> method,
      Http2Stream stream,
      Attributes attributes,
      ServerStreamTracer tracer,
      AnswerWriter answers,
      DirectMethods methods) {
    super(method, stream, attributes, tracer, answers, methods);
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R message) {
    AnswerBody encoded = encode(message, answers.loop().inEventLoop() ? null : this);
    if (encoded != null) {
      body = encoded;
    }
  }

  @Override
  public void pace() {
    window = new SendWindow(WINDOW_PIECES);
  }

  @Override
  public int pieceBytes() {
    return window == null ? AnswerBody.PIECE_BYTES : PACED_PIECE_BYTES;
  }

  /// Waits for the client only if the response is paced. Otherwise the caller may hold a read
  /// transaction, and its reservation for the whole response bounds the buffers that queue up.
  @Override
  public void send(ByteBuf part) {
    SendWindow pace = window;
    try {
      if (pace != null) {
        pace.acquire();
      }
      answers.execute(() -> writePart(part, pace));
    } catch (RejectedExecutionException portClosed) {
      drop(part, pace);
    } catch (EtcdException clientGone) {
      part.release();
      throw clientGone;
    }
  }

  private void writePart(ByteBuf part, @Nullable SendWindow pace) {
    if (!isWritable()) {
      drop(part, pace);
      return;
    }
    answers.open(stream, compressed);
    ChannelFuture written = answers.writePart(stream, part);
    if (pace != null) {
      // After a failure the next part finds the stream closed.
      written.addListener(_ -> pace.release());
    }
  }

  private static void drop(ByteBuf part, @Nullable SendWindow pace) {
    part.release();
    if (pace != null) {
      pace.close();
    }
  }

  @Override
  boolean isSendingResponse() {
    return super.isSendingResponse() || stream.isHeadersSent();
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
      if (compressed && body != null) {
        answers.open(stream, true);
      }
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

package dev.etcdj.server.transport.direct;

import static dev.etcdj.server.transport.direct.AnswerBody.PREFIX_BYTES;

import dev.etcdj.proto.check.OwnedBy;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Stream;

/// A stream of short messages in both directions.
///
/// Holds the stream's window of requests that the handler has not asked for, and one that is not
/// whole yet: the client gets no new window while a whole one waits. It is not ready while an
/// answer waits for the client's window or for the socket.
@OwnedBy("event-loop")
final class DirectStreamCall<Q, R> extends DirectCall<Q, R> {
  /// A buffer up to here is not worth making smaller.
  private static final int SMALL_BYTES = 256;

  private final DirectMethods methods;

  /// What has come and was not handed on.
  private ByteBuf unread = Unpooled.EMPTY_BUFFER;

  /// Of the stream's window: received, and not given back.
  private int withheldBytes;

  private int wantedRequests;
  private int waitingAnswers;
  private boolean delivering;

  /// Whether the client has sent all, and the handler is yet to be told.
  private boolean halfClosed;

  DirectStreamCall(
      ServerMethodDefinition<Q, R> method,
      Http2Stream stream,
      Attributes attributes,
      ServerStreamTracer tracer,
      AnswerWriter answers,
      DirectMethods methods) {
    super(method, stream, attributes, tracer, answers);
    this.methods = methods;
  }

  void start(RequestHead head) {
    try {
      begin(head).onReady();
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  /// Takes the contents of a DATA frame, which stay the caller's.
  void received(ByteBuf data, int padding, boolean ends) {
    withheldBytes += data.readableBytes() + padding;
    halfClosed = ends;
    if (!unread.isReadable()) {
      deliver(data);
    }
    if (data.isReadable() && isOpen()) {
      unread = unread.isReadable() ? unread.discardSomeReadBytes() : answers.allocator().buffer();
      unread.writeBytes(data);
    }
    goOn();
  }

  @Override
  public void request(int messages) {
    wantedRequests += messages;
    if (!delivering) {
      goOn();
    }
  }

  private boolean isOpen() {
    return status == null && listener != null;
  }

  private void goOn() {
    deliver(unread);
    if (!unread.isReadable() || !isOpen()) {
      dropUnread();
    } else if (unread.capacity() > Math.max(SMALL_BYTES, 4L * unread.readableBytes())) {
      // The port accounts for a long message only until it is whole.
      ByteBuf rest = answers.allocator().buffer(unread.readableBytes()).writeBytes(unread);
      dropUnread();
      unread = rest;
    }
    boolean awaitsClient = !unread.isReadable() || wantedRequests > 0;
    if (awaitsClient && withheldBytes > 0) {
      int bytes = withheldBytes;
      withheldBytes = 0;
      answers.giveWindow(stream, bytes);
    }
    if (awaitsClient && halfClosed && isOpen()) {
      halfClosed = false;
      tellHalfClose();
    }
  }

  /// Hands on the whole messages in `from` that the handler asks for.
  private void deliver(ByteBuf from) {
    delivering = true;
    try {
      while (wantedRequests > 0 && isOpen() && from.readableBytes() >= PREFIX_BYTES) {
        int at = from.readerIndex();
        long length = from.getUnsignedInt(at + 1);
        Status refusal = methods.refusal(from.getUnsignedByte(at), length);
        if (refusal != null) {
          finish(refusal);
        } else if (from.readableBytes() - PREFIX_BYTES < length) {
          return;
        } else if (listener != null) {
          wantedRequests--;
          listener.onMessage(parse(from.skipBytes(PREFIX_BYTES), (int) length));
        }
      }
    } catch (RuntimeException bug) {
      failed(bug);
    } finally {
      delivering = false;
    }
  }

  private void tellHalfClose() {
    try {
      if (unread.isReadable()) {
        finish(Status.INTERNAL.withDescription("unexpected EOF"));
      } else if (listener != null) {
        listener.onHalfClose();
      }
    } catch (RuntimeException bug) {
      failed(bug);
    }
  }

  private void dropUnread() {
    unread.release();
    unread = Unpooled.EMPTY_BUFFER;
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (isWritable()) {
      answers.open(stream);
    }
  }

  @Override
  public void sendMessage(R message) {
    AnswerBody body = isWritable() ? encode(message, null) : null;
    ChannelFuture waiting = body == null ? null : answers.writeMessage(stream, body);
    if (waiting != null) {
      waitingAnswers++;
      // Not from within the codec's flush, which is where the write completes.
      waiting.addListener(_ -> answers.loop().execute(this::answerLeft));
    }
  }

  private void answerLeft() {
    if (--waitingAnswers == 0 && isOpen() && listener != null) {
      listener.onReady();
    }
  }

  @Override
  public boolean isReady() {
    return waitingAnswers == 0 && isOpen();
  }

  @Override
  public void close(Status outcome, Metadata trailers) {
    finish(outcome);
  }

  @Override
  void finish(Status outcome) {
    if (status == null) {
      status = outcome;
      if (isWritable()) {
        sent = answers.close(stream, outcome);
      }
    }
  }

  @Override
  void streamClosed() {
    dropUnread();
    if (sent == null) {
      super.streamClosed();
    } else {
      // The client's last frame may close the stream before the status is flushed.
      sent.addListener(_ -> super.streamClosed());
    }
  }
}

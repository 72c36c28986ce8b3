package dev.etcdj.server.transport.direct;

import static dev.etcdj.server.transport.direct.AnswerBody.PREFIX_BYTES;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.RequestBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/// Cuts the DATA frames of a call into messages. A message within one frame is parsed in place.
///
/// It holds one incomplete message, or one flow-control window of messages that the handler has not
/// requested: the client gets no new window while a complete message waits.
@OwnedBy("event-loop")
final class RequestReader {
  /// A buffer up to this size is not worth shrinking.
  private static final int SMALL_BYTES = 256;

  private final DirectCall<?, ?> call;

  /// On the heap, so it needs no release.
  private ByteBuf unread = Unpooled.EMPTY_BUFFER;

  /// The length, with its prefix, of the accepted message that is incomplete; 0 if there is none.
  private int expectedBytes;

  /// Received, and not yet returned to the stream's window.
  private int withheldBytes;

  private int wantedMessages;
  private boolean delivering;

  /// Whether the client has ended its side, and the handler has not been told yet.
  private boolean halfClosed;

  RequestReader(DirectCall<?, ?> call) {
    this.call = call;
  }

  /// Takes the contents of a DATA frame, which the caller releases.
  void received(ByteBuf data, int padding, boolean ends) {
    withheldBytes += data.readableBytes() + padding;
    halfClosed = ends;
    if (!unread.isReadable()) {
      deliver(data);
    }
    if (data.isReadable() && call.isOpen()) {
      append(data);
    }
    resume();
  }

  void request(int messages) {
    wantedMessages += messages;
    if (!delivering && (unread.isReadable() || halfClosed)) {
      resume();
    }
  }

  void discard() {
    unread = Unpooled.EMPTY_BUFFER;
  }

  /// Allocates a long message's full length only after the port has reserved memory for it.
  private void append(ByteBuf data) {
    int needed = unread.readableBytes() + data.readableBytes();
    if (data.readableBytes() > unread.writableBytes()) {
      if (needed > expectedBytes) {
        resize(needed + Math.min(needed, RequestBudget.LIGHT_BYTES));
      } else if (call instanceof DirectUnaryCall && call.answers.hasOpened(call.stream)) {
        resize(expectedBytes);
      } else if (needed > RequestBudget.WINDOW_BYTES) {
        resize((int) Math.min(expectedBytes, 2L * needed));
      } else {
        resize(Math.min(Math.min(expectedBytes, 4 * needed), RequestBudget.WINDOW_BYTES));
      }
    }
    unread.writeBytes(data);
  }

  private void resize(int capacity) {
    unread = Unpooled.wrappedBuffer(new byte[capacity]).clear().writeBytes(unread);
  }

  private void resume() {
    if (unread.isReadable()) {
      deliver(unread);
      if (!unread.isReadable() || !call.isOpen()) {
        discard();
      } else if (unread.readerIndex() > Math.max(SMALL_BYTES, unread.readableBytes())) {
        // The port accounts for a long message only until it is complete.
        resize(unread.readableBytes());
      }
    }
    if (unread.isReadable() && wantedMessages == 0) {
      return;
    }
    int bytes = withheldBytes;
    withheldBytes = 0;
    call.answers.giveWindow(call.stream, bytes);
    if (halfClosed && call.isOpen()) {
      halfClosed = false;
      call.halfClosed(unread.isReadable());
    }
  }

  /// Passes on the complete messages in `from` that the handler has requested.
  private void deliver(ByteBuf from) {
    delivering = true;
    while (wantedMessages > 0 && from.readableBytes() >= PREFIX_BYTES && call.isOpen()) {
      int flags = from.getUnsignedByte(from.readerIndex());
      long length = from.getUnsignedInt(from.readerIndex() + 1);
      if (!call.accept(flags, length)) {
        break;
      }
      if (from.readableBytes() - PREFIX_BYTES < length) {
        expectedBytes = PREFIX_BYTES + (int) length;
        break;
      }
      expectedBytes = 0;
      wantedMessages--;
      call.deliver(from.skipBytes(PREFIX_BYTES), (int) length, flags != 0);
    }
    delivering = false;
  }
}

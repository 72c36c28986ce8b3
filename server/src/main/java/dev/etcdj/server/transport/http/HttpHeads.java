package dev.etcdj.server.transport.http;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.HeldInput;
import dev.etcdj.server.transport.call.RequestBudget;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import org.jspecify.annotations.Nullable;

/// Bounds and counts the heap that the heads and trailers of one HTTP/1 connection take. It stands
/// before the decoder, and makes the decoder's headers.
///
/// The decoder keeps a buffer of the size of its longest line, so a large head stays counted for as
/// long as the connection has a decoder.
@OwnedBy("event-loop")
final class HttpHeads extends ChannelInboundHandlerAdapter implements HttpHeadersFactory {
  /// The limit on bytes alone would allow 20,000 fields, which take 2 MiB of the heap.
  static final int MAX_FIELDS = 1_000;

  /// The heap of a field beside its text, and of a request beside its fields.
  private static final int FIELD_BYTES = 128;

  private static final int REQUEST_BYTES = 512;

  /// Null on a port whose few connections bound the memory, and after the decoder was removed.
  private @Nullable HeldInput memory;

  /// The heap of the heads that were decoded since [#taken].
  private long decodedBytes;

  /// What was read since the decoder last passed something on.
  private long undecodedBytes;

  private long largestBytes;

  HttpHeads(ChannelHandlerContext ctx, @Nullable RequestBudget budget) {
    this.memory =
        budget == null
            ? null
            : new HeldInput(
                budget,
                ctx.channel(),
                HeldInput.UNCOUNTED_HEADER_BYTES,
                () -> ConnectionLimit.end(ctx.channel(), ConnectionCounts.End.FLOOD));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    undecodedBytes += ((ByteBuf) message).readableBytes();
    ctx.fireChannelRead(message);
    count();
  }

  /// The decoder has passed on a head or a piece of a body.
  void decoded(HttpObject part) {
    if (part instanceof HttpRequest head) {
      decodedBytes += 2L * head.uri().length();
    }
    undecodedBytes = 0;
  }

  /// The routes have taken all heads that were decoded.
  void taken() {
    count();
    decodedBytes = 0;
  }

  private void count() {
    if (memory != null) {
      largestBytes = Math.max(largestBytes, decodedBytes + undecodedBytes);
      memory.hold(largestBytes, undecodedBytes == 0);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (memory != null) {
      memory.release();
      memory = null;
    }
  }

  @Override
  public HttpHeaders newHeaders() {
    decodedBytes += REQUEST_BYTES;
    return new DefaultHttpHeaders() {
      @Override
      public HttpHeaders add(CharSequence name, Object value) {
        if (size() == MAX_FIELDS) {
          throw new TooLongHttpHeaderException();
        }
        // The text is in the field and in the decoder's buffer.
        decodedBytes += FIELD_BYTES + 2L * (name.length() + value.toString().length());
        return super.add(name, value);
      }
    };
  }

  @Override
  public HttpHeaders newEmptyHeaders() {
    return newHeaders();
  }
}

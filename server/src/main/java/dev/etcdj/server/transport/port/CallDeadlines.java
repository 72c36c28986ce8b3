package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.call.Statuses;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.grpcnetty.RawMetadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Ends the calls of one connection whose `grpc-timeout` has passed, on the fast path and in
/// grpc-java's server alike.
///
/// It takes the header away from grpc-java, which would reset the stream as cancelled: a client
/// whose clock is a little behind would take that for its own cancellation. So the call ends with
/// DEADLINE_EXCEEDED in its trailers. Only a call in the middle of a message is reset, because
/// trailers there would look like a truncated message.
@OwnedBy("event-loop")
final class CallDeadlines extends Http2FrameListenerDecorator {
  private static final AsciiString TIMEOUT = AsciiString.of("grpc-timeout");
  private static final int MAX_TIMEOUT_DIGITS = 8;

  /// Decoding the headers takes longer than this, so such a deadline has passed on arrival.
  private static final long PASSED_NANOS = 1_000;

  private static final Status EXCEEDED =
      Statuses.of(RpcError.CONTEXT_DEADLINE_EXCEEDED.exception());

  private final GrpcCodec codec;
  private final Http2Connection connection;
  private final Set<CharSequence> unaryPaths;
  private final Http2Connection.PropertyKey timerKey;

  private CallDeadlines(GrpcCodec codec, Set<CharSequence> unaryPaths) {
    super(codec.handler().decoder().frameListener());
    this.codec = codec;
    this.connection = codec.handler().connection();
    this.unaryPaths = unaryPaths;
    this.timerKey = connection.newKey();
  }

  /// Before the first frame of a connection, and after the listeners that begin calls.
  ///
  /// @param unaryPaths the HTTP paths of unary methods
  static void install(GrpcCodec codec, Set<CharSequence> unaryPaths) {
    CallDeadlines deadlines = new CallDeadlines(codec, unaryPaths);
    codec.handler().decoder().frameListener(deadlines);
    deadlines.connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamClosed(Http2Stream stream) {
            Future<?> timer = stream.getProperty(deadlines.timerKey);
            if (timer != null) {
              timer.cancel(false);
            }
          }
        });
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean ends)
      throws Http2Exception {
    CharSequence timeout = headers.get(TIMEOUT);
    if (timeout == null || startTimer(ctx, id, headers, timeout)) {
      listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
    }
  }

  /// @return false if the call was refused
  private boolean startTimer(
      ChannelHandlerContext ctx, int id, Http2Headers headers, CharSequence timeout) {
    long nanos;
    try {
      nanos = nanos(timeout);
    } catch (IllegalArgumentException malformed) {
      codec.refuse(
          ctx,
          id,
          400,
          Status.INTERNAL.withDescription("malformed grpc-timeout: " + malformed.getMessage()));
      return false;
    }
    if (nanos <= PASSED_NANOS) {
      codec.refuse(ctx, id, 200, EXCEEDED);
      return false;
    }
    headers.remove(TIMEOUT);
    Http2Stream stream = connection.stream(id);
    boolean unary = unaryPaths.contains(headers.path());
    stream.setProperty(
        timerKey,
        ctx.executor().schedule(() -> expire(ctx, stream, unary), nanos, TimeUnit.NANOSECONDS));
    return true;
  }

  /// Drops a request that arrives after its deadline. The loop reads before it runs the timer.
  @Override
  public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
      throws Http2Exception {
    ScheduledFuture<?> timer = connection.stream(id).getProperty(timerKey);
    return timer != null && timer.getDelay(TimeUnit.NANOSECONDS) <= 0
        ? data.readableBytes() + padding
        : listener.onDataRead(ctx, id, data, padding, ends);
  }

  private void expire(ChannelHandlerContext ctx, Http2Stream stream, boolean unary) {
    Http2ConnectionEncoder encoder = codec.handler().encoder();
    if (stream.isResetSent() || !ctx.channel().isActive()) {
      return;
    }
    // A stream hands each message to the codec whole. The response of a large read arrives there
    // in pieces, from another thread.
    if (encoder.flowController().hasFlowControlled(stream) || (unary && stream.isHeadersSent())) {
      codec.abort(ctx, stream, Http2Error.CANCEL, EXCEEDED);
    } else if (!stream.isTrailersSent()) {
      Http2Headers trailers = RawMetadata.trailers(EXCEEDED);
      if (!stream.isHeadersSent()) {
        trailers.status("200").set("content-type", "application/grpc");
      }
      // Past the encoder, which would close the connection if grpc-java had headers queued too.
      var _ =
          encoder.frameWriter().writeHeaders(ctx, stream.id(), trailers, 0, true, ctx.newPromise());
      // The response is complete; the reset stops a client that still sends (RFC 9113, 8.1).
      codec.abort(ctx, stream, Http2Error.NO_ERROR, EXCEEDED);
    }
  }

  /// Parses digits and a unit. Source: gRPC over HTTP/2, "Requests".
  ///
  /// @throws IllegalArgumentException with grpc-go's text
  private static long nanos(CharSequence timeout) {
    int digits = timeout.length() - 1;
    if (digits < 1 || digits > MAX_TIMEOUT_DIGITS) {
      throw malformed(digits < 1 ? "string is too short" : "string is too long", timeout);
    }
    TimeUnit unit =
        switch (timeout.charAt(digits)) {
          case 'n' -> TimeUnit.NANOSECONDS;
          case 'u' -> TimeUnit.MICROSECONDS;
          case 'm' -> TimeUnit.MILLISECONDS;
          case 'S' -> TimeUnit.SECONDS;
          case 'M' -> TimeUnit.MINUTES;
          case 'H' -> TimeUnit.HOURS;
          default -> throw malformed("unit is not recognized", timeout);
        };
    long count = 0;
    for (int at = 0; at < digits; at++) {
      int digit = timeout.charAt(at) - '0';
      if (digit < 0 || digit > 9) {
        String number = CallHeaders.quote(timeout.subSequence(0, digits));
        throw new IllegalArgumentException(
            "strconv.ParseUint: parsing " + number + ": invalid syntax");
      }
      count = 10 * count + digit;
    }
    return unit.toNanos(count);
  }

  private static IllegalArgumentException malformed(String why, CharSequence timeout) {
    return new IllegalArgumentException(
        "transport: timeout " + why + ": " + CallHeaders.quote(timeout));
  }
}

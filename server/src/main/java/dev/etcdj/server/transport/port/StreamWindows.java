package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.RequestBudget;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Sets the initial window of one connection's streams. A connection that carries long requests
/// gets a wide one, so that they need no round trip for a WINDOW_UPDATE.
///
/// The window becomes narrow again as soon as bytes have to wait. The client learns of that before
/// any later update of the connection's window, which so bounds what it sends unasked.
@OwnedBy("event-loop")
final class StreamWindows {
  /// It holds the longest request of the default configuration.
  static final int WIDE_BYTES = 2 << 20;

  private static final long IDLE_SECONDS = 60;

  private enum Stage {
    NARROW,
    WIDE,
    /// The client has yet to acknowledge the narrow window.
    NARROWING,
    /// Streams may still hold what the wide window let in, so the budget counts it as wide.
    DRAINING
  }

  private final Http2ConnectionHandler http2;
  private final RequestBudget budget;
  private final ChannelHandlerContext context;
  private Stage stage = Stage.NARROW;
  private Future<?> idleCheck;
  private boolean used;
  private long bytesWhileNarrowing;

  StreamWindows(Http2ConnectionHandler http2, RequestBudget budget, ChannelHandlerContext context) {
    this.http2 = http2;
    this.budget = budget;
    this.context = context;
    this.idleCheck = context.executor().newSucceededFuture(null);
    context.channel().closeFuture().addListener(_ -> release());
  }

  /// A long request has found memory at once.
  void widen() {
    used = true;
    releaseIfDrained();
    if (stage == Stage.NARROW && context.channel().isActive() && budget.tryWiden()) {
      stage = Stage.WIDE;
      idleCheck =
          context
              .executor()
              .scheduleAtFixedRate(
                  this::narrowIfIdle, IDLE_SECONDS, IDLE_SECONDS, TimeUnit.SECONDS);
      announce(WIDE_BYTES);
    }
  }

  private void narrowIfIdle() {
    if (!used) {
      narrow();
    }
    used = false;
    releaseIfDrained();
  }

  private void releaseIfDrained() {
    try {
      if (stage == Stage.DRAINING
          && http2.connection().forEachActiveStream(this::isDrained) == null) {
        release();
      }
    } catch (Http2Exception failure) {
      http2.onError(context, false, failure);
    }
  }

  private boolean isDrained(Http2Stream stream) {
    return http2.decoder().flowController().unconsumedBytes(stream) <= RequestBudget.WINDOW_BYTES;
  }

  private void release() {
    if (stage != Stage.NARROW) {
      stage = Stage.NARROW;
      idleCheck.cancel(false);
      budget.narrowed();
    }
  }

  void narrow() {
    if (stage == Stage.WIDE) {
      stage = Stage.NARROWING;
      bytesWhileNarrowing = 0;
      announce(RequestBudget.WINDOW_BYTES);
    }
  }

  private void announce(int bytes) {
    if (context.channel().isActive()) {
      Http2Settings settings = new Http2Settings().initialWindowSize(bytes);
      var _ = http2.encoder().writeSettings(context, settings, context.newPromise());
      context.flush();
    }
  }

  /// @throws Http2Exception if the client goes on without acknowledging the narrow window
  void received(int bytes) throws Http2Exception {
    bytesWhileNarrowing += bytes;
    if (stage == Stage.NARROWING
        && bytesWhileNarrowing > 2L * RequestBudget.CONNECTION_WINDOW_BYTES) {
      throw Http2Exception.connectionError(
          Http2Error.SETTINGS_TIMEOUT, "the client does not acknowledge SETTINGS");
    }
  }

  void narrowAcknowledged() {
    if (stage == Stage.NARROWING) {
      stage = Stage.DRAINING;
      releaseIfDrained();
    }
  }
}

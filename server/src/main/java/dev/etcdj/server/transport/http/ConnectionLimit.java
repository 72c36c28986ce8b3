package dev.etcdj.server.transport.http;

import dev.etcdj.server.transport.call.LoopClock;
import dev.etcdj.server.transport.dial.TcpKeepAlive;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.util.AttributeKey;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Bounds how many connections the listening sockets of one port have open together, so that log,
/// store and other members always find a file descriptor (LIM-14). At the limit a new connection
/// takes the place of the oldest one that has asked for nothing yet; where all have, the new one is
/// closed at once.
///
/// Any thread.
public final class ConnectionLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);
  private static final AttributeKey<Place> PLACE =
      AttributeKey.valueOf(ConnectionLimit.class, "place");
  private static final long PAUSE_MILLIS = 100;

  // Connections that have to go are open until their event loops come to it. So many may be under
  // way before nothing more is accepted for a moment.
  private static final int LEAVING = 16;
  private static final long MOMENT_MILLIS = 1;

  private static final long NANOS_BETWEEN_LINES = TimeUnit.MINUTES.toNanos(1);

  private final String port;
  private final int max;
  private final ConnectionCounts counts;

  // Guarded by itself, as is the rest. Invariant: these are among the open ones.
  private final Set<Place> silent = new LinkedHashSet<>();
  private int open;
  private boolean reported;
  private long reportedNanos;

  /// @param port what the log calls it
  /// @param max connections open together
  public ConnectionLimit(String port, int max, ConnectionCounts counts) {
    this.port = port;
    this.max = max;
    this.counts = counts;
  }

  /// Takes `socket` over for one server, which then accepts within this limit.
  public ChannelFactory<ServerChannel> listener(BoundSocket socket) {
    ServerChannel listener = socket.takeOver();
    listener.pipeline().addLast(new Gate());
    return () -> listener;
  }

  /// The client of this connection has asked for something: it keeps its place.
  public static void hasAsked(Channel connection) {
    Place place = connection.attr(PLACE).get();
    if (place != null && !place.asked) {
      place.limit().hasAsked(place);
    }
  }

  /// Closes a connection at once, whatever its handlers would still have to say, and counts why.
  /// Any thread.
  public static void end(Channel connection, ConnectionCounts.End why) {
    count(connection, why);
    connection
        .eventLoop()
        .execute(() -> connection.unsafe().close(connection.unsafe().voidPromise()));
  }

  /// Counts why a connection is about to be closed. Only the first reason counts.
  public static void count(Channel connection, ConnectionCounts.End why) {
    Place place = connection.attr(PLACE).get();
    if (place != null && place.counted.compareAndSet(false, true)) {
      place.limit().counts.ended(why);
    }
  }

  /// Takes a place for one more.
  ///
  /// @return whether there is one
  private boolean take() {
    Place leaving = null;
    synchronized (silent) {
      if (open >= max) {
        if (silent.isEmpty()) {
          return false;
        }
        leaving = silent.iterator().next();
        silent.remove(leaving);
      }
      open++;
    }
    counts.open(1);
    if (leaving != null) {
      end(leaving.connection, ConnectionCounts.End.DISPLACED);
    }
    return true;
  }

  /// `place` may be given to another from now on, unless its client was quick.
  private void remember(Place place) {
    synchronized (silent) {
      if (!place.asked) {
        silent.add(place);
      }
    }
    place.connection.closeFuture().addListener(_ -> leave(place));
  }

  private void hasAsked(Place place) {
    synchronized (silent) {
      place.asked = true;
      silent.remove(place);
    }
  }

  private boolean isOverfull() {
    synchronized (silent) {
      return open - max > LEAVING;
    }
  }

  private void leave(Place place) {
    synchronized (silent) {
      silent.remove(place);
      open--;
    }
    counts.open(-1);
  }

  private boolean mayReport(long nowNanos) {
    synchronized (silent) {
      if (reported && nowNanos - reportedNanos < NANOS_BETWEEN_LINES) {
        return false;
      }
      reported = true;
      reportedNanos = nowNanos;
      return true;
    }
  }

  /// What one connection takes up.
  private final class Place {
    final Channel connection;
    final AtomicBoolean counted = new AtomicBoolean();
    // Written under the lock. Read without it by the connection itself, which asks often.
    volatile boolean asked;

    Place(Channel connection) {
      this.connection = connection;
    }

    ConnectionLimit limit() {
      return ConnectionLimit.this;
    }
  }

  /// Stands before the handler that sets up what a listening socket accepts.
  private final class Gate extends ChannelInboundHandlerAdapter {
    /// An event loop sets up and reads all its new connections in one turn, while the keepalives of
    /// the others wait. So beyond this many, the listener accepts only one after each pause.
    private static final int MAX_UNPOLLED = 128;

    private static final long UNPOLLED_PAUSE_MILLIS = 20;

    /// The accepted connections whose event loop has not polled its sockets since.
    private final AtomicInteger unpolled = new AtomicInteger();

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      Channel connection = (Channel) message;
      if (!take()) {
        connection.unsafe().closeForcibly();
        counts.ended(ConnectionCounts.End.REFUSED);
        if (mayReport(LoopClock.of(ctx.executor()).getAsLong())) {
          LOG.atWarn()
              .addKeyValue("port", port)
              .addKeyValue("max-connections", max)
              .log("refusing connections: all that may be open are in use");
        }
        return;
      }
      Place place = new Place(connection);
      connection.attr(PLACE).set(place);
      TcpKeepAlive.configure(connection);
      ctx.fireChannelRead(connection);
      // Only now has it an event loop, without which it cannot be closed.
      remember(place);
      // Netty runs a timer after it has polled the sockets.
      var _ = connection.eventLoop().schedule(unpolled::decrementAndGet, 1, TimeUnit.NANOSECONDS);
      if (unpolled.incrementAndGet() >= MAX_UNPOLLED) {
        pause(ctx, UNPOLLED_PAUSE_MILLIS);
      } else if (isOverfull()) {
        pause(ctx, MOMENT_MILLIS);
      }
    }

    /// Accepting has failed, mostly for want of a descriptor. Tried again at once it would fail
    /// again.
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      if (mayReport(LoopClock.of(ctx.executor()).getAsLong())) {
        LOG.atWarn()
            .addKeyValue("port", port)
            .addKeyValue("error", cause.getMessage())
            .log("cannot accept a connection");
      }
      pause(ctx, PAUSE_MILLIS);
    }

    /// Who connects meanwhile waits in the kernel's queue.
    private static void pause(ChannelHandlerContext ctx, long millis) {
      ChannelConfig listener = ctx.channel().config();
      listener.setAutoRead(false);
      ctx.executor().schedule(() -> listener.setAutoRead(true), millis, TimeUnit.MILLISECONDS);
    }
  }
}

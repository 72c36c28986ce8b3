package dev.etcdj.server.transport.tls;

import dev.etcdj.server.transport.call.LoopClock;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/// Keeps handshakes from holding up everybody else on their event loop. Each is about a millisecond
/// of computing for us and a few bytes for a client that sends the same ones again and again, and
/// an event loop handles all that have come in before it turns to any other connection again. Here
/// they wait in line, and after a millisecond of them the other sockets have their turn.
///
/// Handshakes must also finish on a loop that is busy: a peer cannot open its stream otherwise. So
/// their turn lasts as long as the other sockets' turn did, and a handshake that has begun goes
/// before those that have not. Otherwise all of them would time out, and be tried again.
///
/// Stands before the TLS handler until the handshake is over. While it waits, nothing more is read
/// from its connection.
final class HandshakeTurns extends ChannelDuplexHandler {
  private static final long MIN_TURN_NANOS = 1_000_000;
  private static final long MAX_TURN_NANOS = 100_000_000;

  private static final FastThreadLocal<Line> LINES =
      new FastThreadLocal<>() {
        @Override
        protected Line initialValue() {
          return new Line();
        }
      };

  private final Queue<Object> held = new ArrayDeque<>();
  private boolean begun;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Line line = LINES.get();
    if (held.isEmpty() && line.isFree()) {
      begun = true;
      line.spend(ctx, () -> ctx.fireChannelRead(message));
      return;
    }
    if (held.isEmpty()) {
      ctx.channel().config().setAutoRead(false);
      if (begun) {
        line.waiting.addFirst(() -> goOn(ctx));
      } else {
        line.waiting.addLast(() -> goOn(ctx));
      }
    }
    held.add(message);
  }

  private void goOn(ChannelHandlerContext ctx) {
    if (held.isEmpty()) {
      return;
    }
    begun = true;
    // The handshake may end, and this handler go, on the way.
    for (Object next = held.poll(); next != null; next = held.poll()) {
      ctx.fireChannelRead(next);
    }
    ctx.fireChannelReadComplete();
    ctx.channel().config().setAutoRead(true);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (held.isEmpty()) {
      ctx.fireChannelReadComplete();
    }
  }

  /// The TLS handler asks for more until its handshake is over.
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (held.isEmpty()) {
      ctx.read();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    release();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (!ctx.channel().isActive()) {
      release();
    }
  }

  private void release() {
    held.forEach(ReferenceCountUtil::release);
    held.clear();
  }

  /// The handshakes of one event loop.
  private static final class Line {
    final Deque<Runnable> waiting = new ArrayDeque<>();
    private long spentNanos;
    private long turnNanos = MIN_TURN_NANOS;

    boolean isFree() {
      return spentNanos < turnNanos;
    }

    void spend(ChannelHandlerContext ctx, Runnable step) {
      long began = LoopClock.of(ctx.executor()).getAsLong();
      step.run();
      boolean wasFree = isFree();
      long ended = LoopClock.of(ctx.executor()).getAsLong();
      spentNanos += ended - began;
      if (wasFree && !isFree()) {
        // A task that is due comes after the sockets, one that is executed before them.
        ctx.executor().schedule(() -> nextTurn(ctx, ended), 1, TimeUnit.NANOSECONDS);
      }
    }

    private void nextTurn(ChannelHandlerContext ctx, long lastTurnEnded) {
      long othersNanos = LoopClock.of(ctx.executor()).getAsLong() - lastTurnEnded;
      turnNanos = Math.clamp(othersNanos, MIN_TURN_NANOS, MAX_TURN_NANOS);
      spentNanos = 0;
      while (isFree() && !waiting.isEmpty()) {
        spend(ctx, waiting.remove());
      }
    }
  }
}

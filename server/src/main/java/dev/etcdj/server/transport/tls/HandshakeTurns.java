package dev.etcdj.server.transport.tls;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/// Keeps handshakes from holding up everybody else on their event loop. Each is about a millisecond
/// of computing for us and a few bytes for a client that sends the same ones again and again, and
/// an event loop handles all that have come in before it turns to any other connection again. Here
/// they wait in line, and after a millisecond of them the other sockets have their turn.
///
/// Stands before the TLS handler until the handshake is over. While it waits, nothing more is read
/// from its connection.
final class HandshakeTurns extends ChannelDuplexHandler {
  private static final long NANOS_PER_TURN = 1_000_000;

  private static final FastThreadLocal<Line> LINES =
      new FastThreadLocal<>() {
        @Override
        protected Line initialValue() {
          return new Line();
        }
      };

  private final Queue<Object> held = new ArrayDeque<>();

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Line line = LINES.get();
    if (held.isEmpty() && line.isFree()) {
      line.spend(ctx, () -> ctx.fireChannelRead(message));
      return;
    }
    if (held.isEmpty()) {
      ctx.channel().config().setAutoRead(false);
      line.waiting.add(() -> goOn(ctx));
    }
    held.add(message);
  }

  private void goOn(ChannelHandlerContext ctx) {
    if (held.isEmpty()) {
      return;
    }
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
    final Queue<Runnable> waiting = new ArrayDeque<>();
    private long spentNanos;

    boolean isFree() {
      return spentNanos < NANOS_PER_TURN;
    }

    void spend(ChannelHandlerContext ctx, Runnable step) {
      long began = ctx.executor().ticker().nanoTime();
      step.run();
      boolean wasFree = isFree();
      spentNanos += ctx.executor().ticker().nanoTime() - began;
      if (wasFree && !isFree()) {
        // A task that is due comes after the sockets, one that is executed before them.
        ctx.executor().schedule(() -> nextTurn(ctx), 1, TimeUnit.NANOSECONDS);
      }
    }

    private void nextTurn(ChannelHandlerContext ctx) {
      spentNanos = 0;
      while (isFree() && !waiting.isEmpty()) {
        spend(ctx, waiting.remove());
      }
    }
  }
}

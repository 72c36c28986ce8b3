package dev.etcdj.server.transport.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/// Computes the handshake of one peer connection on the thread `peer-handshake`. A signature takes
/// milliseconds, and the connection's event loop carries Raft's messages.
///
/// It is the executor of the TLS engine's delegated tasks. On an accepted connection it also stands
/// before the TLS handler, which would go on reading a request into its buffer while a task waits.
/// A connection has one task at a time, and that of a closed connection is skipped, so the
/// connection limit bounds the work.
final class HandshakeOffload extends ChannelDuplexHandler implements Executor {
  private static final Executor THREAD =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().name("peer-handshake").daemon().factory());

  /// A handshake that has begun goes before those that have not. Otherwise all of them would time
  /// out on a member that is short of CPU, and be tried again.
  private static final Deque<Runnable> WAITING = new ConcurrentLinkedDeque<>();

  private final Channel channel;

  // Written by the handshake thread, and read by the event loop.
  private volatile boolean begun;

  // Event loop only.
  private int tasks;
  private boolean readDeferred;

  HandshakeOffload(Channel channel) {
    this.channel = channel;
  }

  /// Called on the event loop, or by a task that has a successor.
  @Override
  public void execute(Runnable task) {
    onLoop(() -> tasks++);
    if (begun) {
      WAITING.addFirst(() -> run(task));
    } else {
      WAITING.addLast(() -> run(task));
    }
    THREAD.execute(() -> WAITING.removeFirst().run());
  }

  private void run(Runnable task) {
    begun = true;
    try {
      if (channel.isOpen()) {
        task.run();
      }
    } finally {
      onLoop(this::ended);
    }
  }

  private void onLoop(Runnable step) {
    if (channel.eventLoop().inEventLoop()) {
      step.run();
    } else if (!channel.eventLoop().isShuttingDown()) {
      channel.eventLoop().execute(step);
    }
  }

  private void ended() {
    ChannelHandlerContext ctx = channel.pipeline().context(this);
    if (--tasks == 0 && readDeferred && ctx != null) {
      readDeferred = false;
      ctx.read();
    }
  }

  @Override
  public void read(ChannelHandlerContext ctx) {
    if (tasks > 0) {
      readDeferred = true;
    } else {
      ctx.read();
    }
  }
}

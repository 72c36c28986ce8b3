package dev.etcdj.server.transport.http;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.DefaultEventLoopGroup;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Event loops for connections inside this JVM. They log a task's exception and go on, as the loops
/// for sockets do, where Netty's `DefaultEventLoop` would exit.
///
/// Netty throws such an exception when it accepts a connection whose dialer's loop has ended.
@SuppressWarnings("deprecation") // Netty 4.1 lacks the successor
final class LocalEventLoopGroup extends DefaultEventLoopGroup {
  private static final Logger LOG = LoggerFactory.getLogger(LocalEventLoopGroup.class);

  LocalEventLoopGroup(int threads, ThreadFactory factory) {
    super(threads, factory);
  }

  @Override
  protected EventLoop newChild(Executor executor, Object... args) {
    return new DefaultEventLoop(this, executor) {
      @Override
      protected void run() {
        do {
          try {
            super.run();
            return;
          } catch (RuntimeException failure) {
            LOG.atWarn().setCause(failure).log("a task of an event loop failed");
          }
        } while (!confirmShutdown());
      }
    };
  }
}

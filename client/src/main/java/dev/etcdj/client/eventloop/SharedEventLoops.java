package dev.etcdj.client.eventloop;

import io.netty.channel.DefaultEventLoopGroup;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The threads of all clients of this JVM: at most two daemon threads, `etcd-client-…`, however
/// many clients there are. They live until the program ends, so that opening a client starts none.
/// Everything a client does runs on them, callbacks of its futures included. An application may
/// have Netty 4.1, which lacks the successors of these event loop groups.
@SuppressWarnings("deprecation")
public final class SharedEventLoops {
  /// How the name of every thread that runs callbacks begins.
  public static final String NAME = "etcd-client";

  private static final int MAX_THREADS = 2;
  private static final long MAX_STOP_MILLIS = 100;

  private static volatile @Nullable EventLoopGroup group;
  private static @Nullable EventLoopGroup local;

  private SharedEventLoops() {}

  /// The shared group, made on first use.
  public static EventLoopGroup shared() {
    EventLoopGroup made = group;
    return made == null ? make() : made;
  }

  /// One more thread, made on first use, for connections to members in this JVM.
  public static synchronized EventLoopGroup local() {
    if (local == null) {
      local = new DefaultEventLoopGroup(1, new DefaultThreadFactory(NAME + "-local", true));
    }
    return local;
  }

  /// Stops the shared group for good, for a program that is about to exit. The JVM delays its exit
  /// by 300 ms while a thread waits in a selector.
  public static void stopBeforeExit() {
    EventLoopGroup made = group;
    if (made != null) {
      made.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS).awaitUninterruptibly(MAX_STOP_MILLIS);
    }
  }

  private static synchronized EventLoopGroup make() {
    EventLoopGroup made = group;
    if (made == null) {
      made =
          new NioEventLoopGroup(
              Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors()),
              new DefaultThreadFactory(NAME, true));
      group = made;
    }
    return made;
  }
}

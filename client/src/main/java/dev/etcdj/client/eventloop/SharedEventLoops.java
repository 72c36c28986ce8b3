package dev.etcdj.client.eventloop;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The threads of all clients of this JVM: at most two daemon threads, `etcd-client-…`, however
/// many clients there are. They live until the program ends, so that opening a client starts none.
/// Everything a client does runs on them, callbacks of its futures included.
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
      local =
          new MultiThreadIoEventLoopGroup(
              1, new DefaultThreadFactory(NAME + "-local", true), LocalIoHandler.newFactory());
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
          new MultiThreadIoEventLoopGroup(
              Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors()),
              new DefaultThreadFactory(NAME, true),
              NioIoHandler.newFactory());
      group = made;
    }
    return made;
  }
}

package dev.etcdj.client.transport;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/// The threads of all clients of this JVM: at most two daemon threads, `etcd-client-…`, however
/// many clients there are. They live until the program ends, so that opening a client starts none.
/// Everything a client does runs on them, callbacks of its futures included.
final class SharedEventLoops {
  /// How the name of every thread that runs callbacks begins.
  static final String NAME = "etcd-client";

  private static final int MAX_THREADS = 2;

  private static volatile @Nullable EventLoopGroup group;
  private static @Nullable EventLoopGroup local;

  private SharedEventLoops() {}

  /// The shared group, made on first use.
  static EventLoopGroup shared() {
    EventLoopGroup made = group;
    return made == null ? make() : made;
  }

  /// One more thread, made on first use, for connections to members in this JVM.
  static synchronized EventLoopGroup local() {
    if (local == null) {
      local =
          new MultiThreadIoEventLoopGroup(
              1, new DefaultThreadFactory(NAME + "-local", true), LocalIoHandler.newFactory());
    }
    return local;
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

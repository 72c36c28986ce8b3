package dev.etcdj.server.main;

import dev.etcdj.mvcc.backend.LmdbBackend;

/// Has a second core load the store's native code while the first sets up the log and reads the
/// flags (bench case `idle`). It then sets the [CompilerPriority].
final class Preloading {
  private Preloading() {}

  /// An exit waits for it, so that it can remove the files that it has unpacked.
  static void begin() {
    NameCache.limit(); // before anything that is loaded can look a name up
    Thread loading = Thread.ofPlatform().name("preload").start(Preloading::load);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> await(loading), "preload-end"));
  }

  private static void load() {
    LmdbBackend.preload();
    CompilerPriority.lower();
  }

  private static void await(Thread loading) {
    try {
      loading.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

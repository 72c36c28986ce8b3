package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import java.util.function.Consumer;

/// Tells `top` which keys change, by a watch of all of them: that works for etcd's members, too,
/// and shows nobody a key that they may not read.
final class PrefixWatch {
  private PrefixWatch() {}

  /// Watches on a thread of its own until the client is closed or the watch is refused.
  static void start(Client client, Consumer<ByteString> changed) {
    Thread.startVirtualThread(
        () -> {
          while (watch(client, changed) instanceof WatchResponse.Compacted) {
            // It fell behind; only the present matters.
          }
        });
  }

  /// @return what ended it
  private static WatchResponse watch(Client client, Consumer<ByteString> changed) {
    try (Watcher watcher = client.watch().start(WatchRequest.of(KeyRange.all()))) {
      while (true) {
        WatchResponse response = watcher.next().join();
        if (response instanceof WatchResponse.Events events) {
          events.events().forEach(event -> changed.accept(event.kv().key()));
        } else if (!(response instanceof WatchResponse.Progress)) {
          return response;
        }
      }
    }
  }
}

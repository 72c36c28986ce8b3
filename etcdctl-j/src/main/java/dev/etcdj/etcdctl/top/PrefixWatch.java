package dev.etcdj.etcdctl.top;

import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.top.PrefixCounts.PrefixCount;
import java.util.List;

/// Counts writes by watching all keys, for members that do not count them. The member sends every
/// write, and refuses a user who may not read all keys.
/// Thread: safe.
final class PrefixWatch implements AutoCloseable {
  private final MemberInspector member;
  private final PrefixCounts counts;
  private final Thread thread;
  private long takenNanos = System.nanoTime();

  /// Written by the watching thread, and read by the one that takes the counts.
  private volatile boolean refused;

  /// The writes of `seconds`.
  record Writes(List<PrefixCount> hottest, long total, double seconds) {}

  /// Starts to watch, on a thread of its own.
  ///
  /// @param depth the number of segments in a prefix; 0 counts whole keys
  PrefixWatch(MemberInspector member, long depth) {
    this.member = member;
    this.counts = new PrefixCounts(depth);
    this.thread = Thread.startVirtualThread(this::run);
  }

  MemberInspector member() {
    return member;
  }

  boolean isRefused() {
    return refused;
  }

  /// Returns the writes since the last call.
  synchronized Writes take(int limit) {
    long now = System.nanoTime();
    double seconds = Math.max(1, now - takenNanos) / 1e9;
    takenNanos = now;
    synchronized (counts) {
      long total = counts.total();
      return new Writes(counts.takeHottest(limit), total, seconds);
    }
  }

  private void run() {
    try {
      while (watch() instanceof WatchResponse.Compacted) {
        // The watch fell behind; only the present matters.
      }
      refused = true;
    } catch (InterruptedException closed) {
      // The watcher has been closed on the way here.
    }
  }

  /// @return the response that ended the watch
  private WatchResponse watch() throws InterruptedException {
    try (Watcher watcher = member.watch().start(WatchRequest.of(KeyRange.all()))) {
      while (true) {
        WatchResponse response = watcher.take();
        if (response instanceof WatchResponse.Events events) {
          events.events().forEach(event -> counts.add(event.kv().key()));
        } else if (!(response instanceof WatchResponse.Progress)) {
          return response;
        }
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}

package dev.etcdj.server.api.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;

/// Reads the chunks of RangeStreams off the event loops, in the order of their arrival. A chunk is
/// on the heap until its loop has sent it, so only [#MAX_CHUNKS] are read or unsent at a time. Each
/// stream has at most one read in the queue. Any thread.
final class ColdChunkReads {
  static final int MAX_CHUNKS = 4;

  @GuardedBy("this")
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private int chunks;

  /// Runs `read` on a thread of its own when its turn comes. One call of [#done] has to follow.
  synchronized void submit(Runnable read) {
    waiting.add(read);
    startNext();
  }

  /// A chunk was sent or dropped, or its read has failed.
  synchronized void done() {
    chunks--;
    startNext();
  }

  @GuardedBy("this")
  private void startNext() {
    if (chunks < MAX_CHUNKS && !waiting.isEmpty()) {
      chunks++;
      Runnable read = waiting.remove();
      if (!WorkerThreads.tryStart("range-stream", read)) {
        // To block the event loop for one chunk is better than to lose the stream.
        read.run();
      }
    }
  }
}

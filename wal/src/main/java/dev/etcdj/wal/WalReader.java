package dev.etcdj.wal;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.wal.recovery.EntryIndex;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Reads entries back from the WAL while it is written, and verifies their checksums. Thread-safe.
///
/// An agent: [#doWork] belongs to the thread `wal-read`. A reading thread must not be interrupted,
/// because that would close the file that it shares with the writer.
public final class WalReader {
  private record Request(
      long from, long to, long maxBytes, CompletableFuture<List<Entry>> result) {}

  private final EntryIndex index;

  /// The caller bounds it, by the number of reads that it lets wait.
  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

  /// Set by the owner, run by whoever requests a read.
  private volatile Runnable wake = () -> {};

  WalReader(EntryIndex index) {
    this.index = index;
  }

  /// Sets what is called whenever there is work for [#doWork].
  public void wakeWith(Runnable wake) {
    this.wake = wake;
  }

  /// Returns the index of the oldest entry that the segments hold, or 0 if they hold none.
  public long firstIndex() {
    return index.firstIndex();
  }

  /// Returns the term of the entry at `at`, or -1 if the segments do not hold it. Does not block.
  public long term(long at) {
    return index.term(at);
  }

  /// Returns the index from which the entries through `last` take about `bytes`.
  public long firstWithin(long last, long bytes) {
    return index.firstWithin(last, bytes);
  }

  /// Reads the durable entries `from` ≤ index < `to`, until it has `maxBytes` or more. Blocks.
  ///
  /// @return no entries if the segment of the first one was released
  /// @throws StorageException if a record is damaged or cannot be read
  public List<Entry> read(long from, long to, long maxBytes) {
    return index.read(from, to, maxBytes);
  }

  /// Has [#doWork] do what [#read] does. The result completes on that thread.
  public CompletableFuture<List<Entry>> readLater(long from, long to, long maxBytes) {
    Request request = new Request(from, to, maxBytes, new CompletableFuture<>());
    requests.add(request);
    wake.run();
    return request.result;
  }

  /// Serves one request.
  ///
  /// @return whether there was one
  public boolean doWork() {
    Request request = requests.poll();
    if (request == null) {
      return false;
    }
    try {
      request.result.complete(read(request.from, request.to, request.maxBytes));
    } catch (StorageException failure) {
      request.result.completeExceptionally(failure);
    }
    return true;
  }
}

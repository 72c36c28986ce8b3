package dev.etcdj.server.durable.snapshot;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/// Syncs a large file again and again while others write it. Left alone, the system would begin
/// with the disk's part of the work when theirs is done.
public final class BackgroundSync implements AutoCloseable {
  private static final long PAUSE_MILLIS = 20;

  private final FileChannel channel;
  private final CountDownLatch written = new CountDownLatch(1);
  private final FutureTask<Void> syncing = new FutureTask<>(this::run);

  /// @param file exists already
  public BackgroundSync(Path file) throws IOException {
    this.channel = FileChannel.open(file, StandardOpenOption.READ);
    Thread.ofPlatform().name("sync").daemon().start(syncing);
  }

  /// The system tells of a write that failed only once, so the first failure ends it.
  private Void run() throws IOException, InterruptedException {
    boolean last;
    do {
      last = written.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      channel.force(false);
    } while (!last);
    return null;
  }

  /// Returns when everything that was written is durable.
  ///
  /// @throws IOException when something was not, now or before
  public void finish() throws IOException {
    written.countDown();
    try {
      syncing.get();
    } catch (ExecutionException e) {
      throw new IOException("sync failed", e.getCause());
    } catch (InterruptedException e) {
      throw new IOException("interrupted while it syncs", e);
    }
  }

  @Override
  public void close() throws IOException {
    written.countDown();
    channel.close();
  }
}

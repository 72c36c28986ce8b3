package dev.etcdj.server.backup.store;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HexFormat;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tests that of two writers that create the same object, one fails.
final class WriteCheck {
  private static final Logger LOG = LoggerFactory.getLogger(WriteCheck.class);

  /// Half of it is more than the JDK buffers, so the server sees the request begin.
  private static final int SLOW_BYTES = 32 << 10;

  /// The time that the server gets to begin with the slow upload.
  private static final long HEAD_START_MILLIS = 100;

  /// A correct server may lock the name, so that the second upload waits for the first.
  private static final long LOCKED_MILLIS = 2_000;

  private WriteCheck() {}

  /// The store does not keep the promise of [ObjectStore#create].
  static final class NotAtomicException extends IOException {
    private static final long serialVersionUID = 1;

    NotAtomicException(String what) {
      super(
          ("the object store %s in spite of If-None-Match, so members would overwrite each other's"
                  + " part of the backup: upgrade the store's server, or use another store")
              .formatted(what));
    }
  }

  /// A test with the name of an object that does not exist.
  interface Test {
    void run(ObjectStore store, String name) throws IOException;
  }

  /// Creates an object like [ObjectStore#create], but runs `halfway` in the middle of the upload.
  interface SlowCreate {
    boolean create(String name, byte[] contents, Runnable halfway) throws IOException;
  }

  static void run(ObjectStore store, long token, Test test) throws IOException {
    String name = "write-check-" + HexFormat.of().toHexDigits(token);
    try {
      test.run(store, name);
    } catch (NotAtomicException e) {
      remove(store, name);
      throw e;
    }
    remove(store, name);
  }

  /// A bucket with a retention policy refuses this, and can hold a backup all the same.
  private static void remove(ObjectStore store, String name) {
    try {
      store.delete(name);
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("cannot delete from the backup");
    }
  }

  /// Finds a store that ignores the condition.
  static void inSequence(ObjectStore store, String name) throws IOException {
    // The result of the first may be false: a write is repeated when its response is lost.
    var _ = store.create(name, new byte[] {'\n'});
    if (store.create(name, new byte[] {'\n'})) {
      throw new NotAtomicException("overwrites objects");
    }
  }

  /// Also finds a server that checks the condition when a request begins, and stores the object
  /// when it ends: a second upload begins and ends in the middle of the first.
  static void overlapping(ObjectStore store, String name, SlowCreate slow) throws IOException {
    FutureTask<Boolean> second =
        new FutureTask<>(
            () -> {
              TimeUnit.MILLISECONDS.sleep(HEAD_START_MILLIS);
              return store.create(name, new byte[] {'\n'});
            });
    AtomicBoolean isStarted = new AtomicBoolean();
    Runnable halfway =
        () -> {
          if (!isStarted.getAndSet(true)) {
            Thread.ofVirtual().name("backup-write-check").start(second);
            awaitBriefly(second);
          }
        };
    try {
      boolean first = slow.create(name, new byte[SLOW_BYTES], halfway);
      halfway.run();
      if (second.get() && first) {
        throw new NotAtomicException("accepts two overlapping uploads of one object");
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause() instanceof IOException io ? io.getMessage() : "" + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the test of the object store was interrupted");
    } finally {
      second.cancel(true);
    }
  }

  private static void awaitBriefly(FutureTask<Boolean> upload) {
    try {
      var _ = upload.get(LOCKED_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException _) {
      // The result is read again when the first upload has ended.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}

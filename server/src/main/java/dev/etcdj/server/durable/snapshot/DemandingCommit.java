package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/// Makes a store durable that is of no use before: where the backend waits until there is room
/// again, this fails, unless it is told to wait.
public final class DemandingCommit {
  private static final long LOOK_MILLIS = 100;
  private static final Path STORE = Path.of("the store");

  private final Backend backend;
  private final Runnable driveBackend;
  private final boolean waitsForDisk;

  /// @param driveBackend has the backend commit what is due, where no thread does that
  public DemandingCommit(Backend backend, Runnable driveBackend) {
    this(backend, driveBackend, false);
  }

  /// @param waitsForDisk whether to wait on a full disk, until it has space or `driveBackend`
  ///     throws. A full map always fails, because only a restart enlarges it
  DemandingCommit(Backend backend, Runnable driveBackend, boolean waitsForDisk) {
    this.waitsForDisk = waitsForDisk;
    this.backend = backend;
    this.driveBackend = driveBackend;
  }

  /// For a backend that has no thread that commits.
  public static DemandingCommit onThisThread(Backend backend) {
    return new DemandingCommit(backend, () -> drain(backend));
  }

  /// One step commits one memtable, and two may be waiting.
  private static void drain(Backend backend) {
    if (backend.doWork()) {
      var _ = backend.doWork();
    }
  }

  /// Returns when everything published is durable.
  ///
  /// @throws StorageException when there is no room for it
  public void run() {
    CompletableFuture<Void> durable = backend.commit();
    driveBackend.run();
    while (!durable.isDone()) {
      requireRoom();
      try {
        durable.get(LOOK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException slow) {
        // It may have no room: look.
      } catch (ExecutionException failed) {
        break;
      } catch (InterruptedException e) {
        throw new StorageException(STORE, -1, "interrupted while it is written", e);
      }
    }
    durable.join();
  }

  /// Fails or waits when the last commit found no room.
  ///
  /// @throws StorageException saying what is full
  void requireRoom() {
    BackendSpace.Shortage shortage = backend.space().shortage();
    while (waitsForDisk && shortage != null && shortage.kind() == BackendSpace.Kind.DISK_FULL) {
      driveBackend.run();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS));
      shortage = backend.space().shortage();
    }
    if (shortage != null && shortage.kind().stopsCommits()) {
      throw new StorageException(STORE, -1, "cannot be written: " + shortage.reason());
    }
  }
}

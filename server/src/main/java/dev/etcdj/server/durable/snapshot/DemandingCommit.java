package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Makes a store durable that is of no use before: where the backend waits until there is room
/// again, this fails.
public final class DemandingCommit {
  private static final long LOOK_MILLIS = 100;
  private static final Path STORE = Path.of("the store");

  private final Backend backend;
  private final Runnable driveBackend;

  /// @param driveBackend has the backend commit what is due, where no thread does that
  public DemandingCommit(Backend backend, Runnable driveBackend) {
    this.backend = backend;
    this.driveBackend = driveBackend;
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

  /// Fails when the last commit found no room.
  ///
  /// @throws StorageException saying what is full
  void requireRoom() {
    BackendSpace.Shortage shortage = backend.space().shortage();
    if (shortage != null && shortage.kind() != BackendSpace.Kind.MAP_NEARLY_FULL) {
      throw new StorageException(STORE, -1, "cannot be written: " + shortage.reason());
    }
  }
}

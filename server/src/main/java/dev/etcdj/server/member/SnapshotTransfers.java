package dev.etcdj.server.member;

import dev.etcdj.server.durable.snapshot.EntryFile;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Opens outgoing snapshots, stores incoming ones, and records how long each takes.
///
/// @param folder holds the part of an outgoing snapshot that a slow receiver has not read
record SnapshotTransfers(
    Path folder,
    SnapshotFiles files,
    Supplier<SnapshotTaker> taker,
    MemberMetrics metrics,
    LongSupplier nanoClock) {

  /// Opens a snapshot of the applied state, for a follower or a backup.
  CompletableFuture<SnapshotSource> open() {
    long began = nanoClock.getAsLong();
    return taker
        .get()
        .takeToSend(folder, task -> Thread.ofPlatform().daemon().name("snapshot-out").start(task))
        .whenComplete((_, _) -> metrics.snapshotTaken(nanoClock.getAsLong() - began));
  }

  /// Makes a file for the entries that follow a snapshot.
  EntryFile entryFile() {
    return new EntryFile(folder, task -> Thread.ofVirtual().name("catch-up-log").start(task));
  }

  /// Stores a snapshot from the leader. It is durable on return.
  void receive(long index, InputStream contents) throws IOException {
    long began = nanoClock.getAsLong();
    long fsyncNanos = files.receive(index, contents, nanoClock);
    metrics.snapshotReceived(nanoClock.getAsLong() - began, fsyncNanos);
  }
}

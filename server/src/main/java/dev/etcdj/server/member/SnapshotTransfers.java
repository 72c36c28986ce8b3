package dev.etcdj.server.member;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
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
    SnapshotTaker taker,
    MemberMetrics metrics,
    LongSupplier nanoClock) {

  /// Opens a snapshot of the applied state, for a client that saves a backup.
  CompletableFuture<SnapshotSource> open() {
    return timed(() -> taker.takeToSave(folder, SnapshotTransfers::startWalk));
  }

  /// Opens one for a follower.
  CompletableFuture<SnapshotSource> openForFollower() {
    return timed(() -> taker.takeToSend(folder, SnapshotTransfers::startWalk));
  }

  /// Opens one with compressed values, for a follower that runs etcd-j.
  CompletableFuture<SnapshotSource> openPacked() {
    return timed(() -> taker.takeToSendPacked(folder, SnapshotTransfers::startWalk));
  }

  private CompletableFuture<SnapshotSource> timed(
      Supplier<CompletableFuture<SnapshotSource>> take) {
    long began = nanoClock.getAsLong();
    return take.get().whenComplete((_, _) -> metrics.snapshotTaken(nanoClock.getAsLong() - began));
  }

  private static void startWalk(Runnable walk) {
    Thread.ofPlatform().daemon().name("snapshot-out").start(walk);
  }

  /// Stores a snapshot from the leader. It is durable on return.
  void receive(long index, InputStream contents) throws IOException {
    long began = nanoClock.getAsLong();
    long fsyncNanos = files.receive(index, contents, nanoClock);
    metrics.snapshotReceived(nanoClock.getAsLong() - began, fsyncNanos);
  }
}

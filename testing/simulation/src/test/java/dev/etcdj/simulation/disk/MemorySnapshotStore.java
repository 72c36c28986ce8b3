package dev.etcdj.simulation.disk;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.snapshot.SnapshotStore;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Keeps leaders' snapshots in memory, as if on a disk. A snapshot is durable once it was put.
public final class MemorySnapshotStore implements SnapshotStore {
  private record Row(byte[] key, byte[] value) {}

  private final TreeMap<Long, Snapshot> snapshots = new TreeMap<>();

  private boolean failsNextCall;

  /// All rows of a store.
  public static final class Snapshot {
    private final Map<Bucket, List<Row>> rows = new EnumMap<>(Bucket.class);

    /// Copies what `view` shows, then closes it.
    public static Snapshot of(ReadView view) {
      Snapshot snapshot = new Snapshot();
      try (view) {
        for (Bucket bucket : Bucket.values()) {
          List<Row> all = new ArrayList<>();
          StoreSnapshot.forEachRow(view, bucket, (key, value) -> all.add(new Row(key, value)));
          snapshot.rows.put(bucket, all);
        }
      }
      return snapshot;
    }
  }

  /// Takes over the snapshots of another store.
  void putAll(MemorySnapshotStore other) {
    snapshots.putAll(other.snapshots);
  }

  /// Makes a snapshot durable.
  public void put(long index, Snapshot snapshot) {
    snapshots.put(index, snapshot);
  }

  /// Sets whether the next opening or removal fails with an I/O error.
  public void failNextCall(boolean fails) {
    failsNextCall = fails;
  }

  private void throwIfFailing() {
    if (failsNextCall) {
      failsNextCall = false;
      throw new StorageException(Path.of("snap"), -1, "Input/output error");
    }
  }

  @Override
  public boolean has(long index) {
    return snapshots.containsKey(index);
  }

  @Override
  public Contents open(long index, Runnable step) {
    Snapshot snapshot = snapshots.get(index);
    if (snapshot == null) {
      throw new StorageException(Path.of("snap"), index, "no snapshot");
    }
    throwIfFailing();
    step.run();
    return new Contents() {
      @Override
      public Rows rows(Bucket bucket) {
        return new Walk(snapshot.rows.get(bucket));
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void removeUpTo(long index) {
    throwIfFailing();
    snapshots.headMap(index, true).clear();
  }

  private static final class Walk implements Rows {
    private final List<Row> rows;
    private int at = -1;

    Walk(List<Row> rows) {
      this.rows = rows;
    }

    @Override
    public boolean next() {
      return ++at < rows.size();
    }

    @Override
    public byte[] key() {
      return rows.get(at).key().clone();
    }

    @Override
    public byte[] value() {
      return rows.get(at).value().clone();
    }
  }
}

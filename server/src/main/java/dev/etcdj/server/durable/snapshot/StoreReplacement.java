package dev.etcdj.server.durable.snapshot;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.CompressedRow;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.KeyRows;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.proto.check.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Replaces everything in a store by the contents of a snapshot.
///
/// It takes many commits, so its order makes it safe to be cut off anywhere: first the consistent
/// index goes, last it comes back. A store without one is older than any logged snapshot, and the
/// replacement is run again at the next start.
///
/// On a full disk a running member waits for space. A tool or a member that starts fails.
public final class StoreReplacement {
  private static final int UNIT_OPERATIONS = 1_000;
  private static final int UNIT_BYTES = 256 << 10;
  private static final Path STORE = Path.of("the store");

  private final Backend backend;
  private final SnapshotStore.Contents source;
  private final Runnable driveBackend;
  private final DemandingCommit commit;
  private WriteBatch unit;
  private int bytes;
  private boolean checksKeys;

  /// @param driveBackend has the backend commit what is due, where no thread does that
  public StoreReplacement(Backend backend, SnapshotStore.Contents source, Runnable driveBackend) {
    this(backend, source, driveBackend, false);
  }

  StoreReplacement(
      Backend backend, SnapshotStore.Contents source, Runnable driveBackend, boolean waitsForDisk) {
    this.backend = backend;
    this.source = source;
    this.driveBackend = driveBackend;
    this.commit = new DemandingCommit(backend, driveBackend, waitsForDisk);
    this.unit = backend.begin();
  }

  /// Refuses rows on which no member could start, for a store that is not opened afterwards.
  public StoreReplacement checkingKeys() {
    checksKeys = true;
    return this;
  }

  /// Returns when everything is durable. The store then ends at the entry that the snapshot names.
  public void run() {
    run(0, 0);
  }

  /// The same for a snapshot of which raft knows that it ends at entry `index` of `term`. What the
  /// contents say may be older, when entries without effects came last; but the log goes on behind
  /// `index`, and a restart must find the store there.
  ///
  /// @throws StorageException when the contents are newer than that; nothing was changed then
  void run(long index, long term) {
    long contained = consistentIndex(source);
    if (index > 0 && contained > index) {
      throw new StorageException(
          STORE, -1, "a snapshot of entries up to " + index, "one up to " + contained);
    }
    Meta.removeApplied(unit);
    // Before the others: a store with nothing but rows of this bucket would pass for a new one.
    clear(Bucket.META);
    commit();
    for (Bucket bucket : Bucket.values()) {
      clear(bucket);
    }
    commit();
    for (Bucket bucket : Bucket.values()) {
      if (bucket != Bucket.META) {
        copy(bucket);
      }
    }
    commit();
    // In one unit, so that the consistent index comes last and with all that belongs to it.
    SnapshotStore.Rows meta = source.rows(Bucket.META);
    while (meta.next()) {
      boolean known = index > 0 && Meta.isProgress(meta.key());
      if (!known && !Meta.isStorageVersion(meta.key())) {
        unit.put(Bucket.META, meta.key(), meta.value());
      }
    }
    if (index > 0) {
      Meta.putApplied(unit, index, term);
    }
    commit();
  }

  /// Index of the last entry whose effects a snapshot says it holds, 0 for none.
  ///
  /// @throws StorageException when what stands there is no index
  static long consistentIndex(SnapshotStore.Contents snapshot) {
    SnapshotStore.Rows meta = snapshot.rows(Bucket.META);
    while (meta.next()) {
      if (Meta.isConsistentIndex(meta.key())) {
        byte[] value = meta.value();
        if (value.length != Long.BYTES) {
          throw new StorageException(STORE, -1, "an index of 8 bytes", value.length + " bytes");
        }
        return ByteBuffer.wrap(value).getLong();
      }
    }
    return 0;
  }

  private void clear(Bucket bucket) {
    List<byte[]> keys = new ArrayList<>();
    do {
      int most = Math.clamp(backend.removalsLeft(), 1, UNIT_OPERATIONS);
      // Goes on after the last key: the deletions that are not yet committed need no second look.
      byte[] from = keys.isEmpty() ? new byte[0] : keys.getLast();
      keys.clear();
      try (ReadView view = backend.read()) {
        Predicate<byte[]> collect = key -> keys.add(key) && keys.size() < most;
        if (bucket == Bucket.KEY) {
          view.scanHeads(from, null, (key, _) -> collect.test(key));
        } else {
          view.scan(bucket, from, null, (key, _) -> collect.test(key));
        }
      }
      keys.forEach(key -> unit.delete(bucket, key));
      publish();
    } while (!keys.isEmpty());
  }

  private void copy(Bucket bucket) {
    boolean named = bucket == Bucket.AUTH_USERS || bucket == Bucket.AUTH_ROLES;
    SnapshotStore.Rows rows = source.rows(bucket);
    while (rows.next()) {
      byte[] key = rows.key();
      byte[] value = rows.value();
      if (checksKeys && bucket == Bucket.KEY) {
        var _ = KeyRows.parse(key, value, value.length);
      }
      CompressedRow compressed = rows.compressed();
      if (compressed != null) {
        backend.offerCompressed(value, compressed);
      }
      if (named) {
        NamedRows.put(unit, bucket, ByteString.copyFrom(key), value);
      } else {
        unit.put(bucket, key, value);
      }
      bytes += key.length + value.length;
      if (unit.size() >= UNIT_OPERATIONS || bytes >= UNIT_BYTES) {
        publish();
      }
    }
  }

  private void publish() {
    if (unit.size() > 0) {
      commit.requireRoom();
      unit.publish();
      driveBackend.run();
      unit = backend.begin();
      bytes = 0;
    }
  }

  private void commit() {
    publish();
    commit.run();
  }
}

package dev.etcdj.server.durable;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.KeyRows;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets the leases of a recovered store expire: it gives each one an ID that no client
/// knows. The holder's next keepalive finds no lease, and the keys stay for one full TTL, which is
/// as long as the holder may rely on its last renewal.
///
/// The result is an ordinary store, and depends only on the store before. So members that are
/// restored one by one from the same state stay equal.
///
/// Invariant: a key's lease exists after every write batch, since a key without one would never
/// expire. The work may therefore be repeated after a crash.
public final class InheritedLeases {
  private static final Logger LOG = LoggerFactory.getLogger(InheritedLeases.class);

  /// Bounds the rows that one read view selects, and with that the heap.
  private static final int ROWS_PER_SCAN = 1_000;

  private final Backend backend;
  private final Runnable commit;

  /// The new ID of each lease, by its old one.
  private final Map<Long, Long> newIds = new HashMap<>();

  private InheritedLeases(Backend backend, Runnable commit) {
    this.backend = backend;
    this.commit = commit;
  }

  /// Changes a store that no member is using. The caller commits afterwards.
  ///
  /// @param commit makes the store durable; it is called whenever the backend has no room
  /// @throws StorageException if a row is damaged
  public static void expire(Backend backend, Runnable commit) {
    new InheritedLeases(backend, commit).run();
  }

  private void run() {
    List<Lease> leases = readLeases();
    Set<Long> taken = new HashSet<>(Set.of(0L));
    leases.forEach(lease -> taken.add(lease.getID()));
    for (Lease lease : leases) {
      long id = takeNewId(lease.getID(), taken);
      newIds.put(lease.getID(), id);
      byte[] row = Lease.newBuilder().setID(id).setTTL(lease.getTTL()).build().toByteArray();
      write(batch -> batch.put(Bucket.LEASE, RowKeys.lease(id), row));
    }
    moveKeys();
    for (Lease lease : leases) {
      write(batch -> batch.delete(Bucket.LEASE, RowKeys.lease(lease.getID())));
    }
    LOG.atInfo()
        .addKeyValue("leases", leases.size())
        .addKeyValue("longest-ttl", leases.stream().mapToLong(Lease::getTTL).max().orElse(0))
        .log("gave the leases new IDs, so that they expire");
  }

  private List<Lease> readLeases() {
    List<Lease> leases = new ArrayList<>();
    try (ReadView view = backend.read()) {
      StoreSnapshot.forEachRow(view, Bucket.LEASE, (_, row) -> leases.add(parse(row)));
    }
    return leases;
  }

  private static Lease parse(byte[] row) {
    try {
      return Lease.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new StorageException(Path.of("bucket lease"), -1, "is damaged: " + e.getMessage(), e);
    }
  }

  /// Scatters the IDs with SplitMix64, away from those that servers and clients count up. They are
  /// positive, because a command line takes a negative one for a flag.
  private static long takeNewId(long oldId, Set<Long> taken) {
    long state = oldId;
    long id;
    do {
      state += 0x9e3779b97f4a7c15L;
      id = (state ^ (state >>> 30)) * 0xbf58476d1ce4e5b9L;
      id = (id ^ (id >>> 27)) * 0x94d049bb133111ebL;
      id = (id ^ (id >>> 31)) & Long.MAX_VALUE;
    } while (!taken.add(id));
    return id;
  }

  /// Rewrites the versions in place, so that each key keeps its revisions and its place in a queue.
  private void moveKeys() {
    List<byte[]> rows = leasedRows(new byte[0]);
    while (!rows.isEmpty()) {
      rows.forEach(this::move);
      // The scan passes over the last row, which has a new ID by now.
      rows = leasedRows(rows.getLast());
    }
  }

  private List<byte[]> leasedRows(byte[] from) {
    List<byte[]> rows = new ArrayList<>();
    try (ReadView view = backend.read()) {
      view.scanHeads(
          from,
          null,
          (row, head) -> {
            if (newIds.containsKey(KeyRows.parse(row, head.bytes(), head.length()).lease())) {
              rows.add(row.clone());
            }
            return rows.size() < ROWS_PER_SCAN;
          });
    }
    return rows;
  }

  private void move(byte[] row) {
    WireKeyValue kv;
    try (ReadView view = backend.read()) {
      kv = WireKeyValue.parse(Objects.requireNonNull(view.get(Bucket.KEY, row)));
    }
    byte[] moved =
        WireKeyValue.encode(
            kv.keyBytes(),
            kv.createRevision(),
            kv.modRevision(),
            kv.version(),
            kv.value(),
            Objects.requireNonNull(newIds.get(kv.lease())));
    write(batch -> batch.put(Bucket.KEY, row, moved));
  }

  private void write(Consumer<WriteBatch> change) {
    if (!backend.hasRoom()) {
      commit.run();
    }
    WriteBatch batch = backend.begin();
    change.accept(batch);
    batch.publish();
  }
}

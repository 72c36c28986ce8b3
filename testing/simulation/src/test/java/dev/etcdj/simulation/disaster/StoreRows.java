package dev.etcdj.simulation.disaster;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.snapshot.AppliedSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// A snapshot for the backup, as a plain list of rows. The product writes a bbolt file, which can
/// only be read from a disk. The backup does not look into either.
record StoreRows(Snapshot metadata, ByteArrayOutputStream rows) implements SnapshotSource {
  static StoreRows of(AppliedSnapshot taken) {
    ByteArrayOutputStream rows = new ByteArrayOutputStream();
    try (ReadView view = taken.view()) {
      for (Bucket bucket : Bucket.values()) {
        view.scan(
            bucket,
            new byte[0],
            null,
            (key, value) -> {
              ByteBuffer row = ByteBuffer.allocate(9 + key.length + value.length);
              row.put((byte) bucket.ordinal()).putInt(key.length).put(key);
              rows.writeBytes(row.putInt(value.length).put(value).array());
              return true;
            });
      }
    }
    return new StoreRows(taken.metadata(), rows);
  }

  static void load(byte[] rows, Backend empty) {
    WriteBatch batch = empty.begin();
    for (ByteBuffer in = ByteBuffer.wrap(rows); in.hasRemaining(); ) {
      batch.put(Bucket.values()[in.get()], next(in), next(in));
    }
    batch.publish();
  }

  private static byte[] next(ByteBuffer in) {
    byte[] bytes = new byte[in.getInt()];
    in.get(bytes);
    return bytes;
  }

  @Override
  public long bytes() {
    return rows.size();
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    rows.writeTo(out);
  }

  @Override
  public void close() {}
}

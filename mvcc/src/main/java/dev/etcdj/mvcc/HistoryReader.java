package dev.etcdj.mvcc;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/// Reads stored changes in revision order, a slice of rows per backend view.
final class HistoryReader {
  private static final int SLICE_ROWS = 1000;

  /// Ends a slice of large values early. A visitor that stops wastes the rest of its slice, and
  /// watchers stop after each megabyte.
  private static final int SLICE_BYTES = 64 << 10;

  private final Backend backend;
  private final Predicate<StoreEvent> visitor;

  HistoryReader(Backend backend, Predicate<StoreEvent> visitor) {
    this.backend = backend;
    this.visitor = visitor;
  }

  /// The end is exclusive.
  void run(long fromMain, long fromSub, long endMain, long endSub) {
    byte[] from = RevisionKey.encode(Math.max(0, fromMain), fromSub, false);
    byte[] to = RevisionKey.encode(endMain, endSub, false);
    while (true) {
      List<StoreEvent> slice = new ArrayList<>();
      byte[] next = read(from, to, slice);
      for (StoreEvent event : slice) {
        if (!visitor.test(event)) {
          return;
        }
      }
      if (next.length == 0) {
        return;
      }
      from = next;
    }
  }

  /// @return where the next slice begins; empty at the end
  private byte[] read(byte[] from, byte[] to, List<StoreEvent> into) {
    byte[][] next = {new byte[0]};
    int[] bytes = new int[1];
    try (ReadView view = backend.read()) {
      view.scan(
          Bucket.KEY,
          from,
          to,
          (row, value) -> {
            into.add(event(row, value));
            bytes[0] += value.length;
            if (into.size() < SLICE_ROWS && bytes[0] < SLICE_BYTES) {
              return true;
            }
            next[0] = Arrays.copyOf(row, row.length + 1);
            return false;
          });
    }
    return next[0];
  }

  private static StoreEvent event(byte[] row, byte[] value) {
    WireKeyValue kv = WireKeyValue.parse(value);
    Revision revision = new Revision(RevisionKey.main(row), RevisionKey.sub(row));
    boolean created = kv.version() == 1;
    return new StoreEvent(kv.key(), revision, RevisionKey.isTombstone(row), created, value);
  }
}

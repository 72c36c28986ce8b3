package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.OwnedBy;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/// The changes of one write; the one with sub revision i is at i. Of a large deletion only the
/// tombstones are kept, which the write batch holds anyway, and [#get] makes their events.
@OwnedBy("apply-loop")
final class WriteEvents extends AbstractList<StoreEvent> {
  private static final int KEPT_DELETIONS = 1_000;

  private final long main;

  /// Each is a [StoreEvent] or a tombstone.
  private final List<Object> changes = new ArrayList<>(1);

  WriteEvents(long main) {
    this.main = main;
  }

  void append(ByteString key, boolean delete, boolean created, byte[] raw) {
    int sub = changes.size();
    changes.add(
        delete && sub >= KEPT_DELETIONS
            ? raw
            : new StoreEvent(key, new Revision(main, sub), delete, created, raw));
  }

  @Override
  public StoreEvent get(int sub) {
    Object change = changes.get(sub);
    return change instanceof byte[] raw
        ? new StoreEvent(WireKeyValue.parse(raw).key(), new Revision(main, sub), true, false, raw)
        : (StoreEvent) change;
  }

  @Override
  public int size() {
    return changes.size();
  }
}

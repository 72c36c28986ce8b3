package dev.etcdj.simulation.disaster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.simulation.check.Broken;
import java.util.ArrayList;
import java.util.List;

/// All writes of a run, and which state of a store each one made.
final class WriteTree {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  final Write empty = new Write(0, 0);
  private final List<Write> writes = new ArrayList<>(List.of(empty));

  WriteTree() {
    empty.revision = 1;
  }

  Write add(long nowNanos) {
    writes.add(new Write(writes.size(), nowNanos));
    return writes.getLast();
  }

  static PutRequest request(Write write) {
    ByteString value = ByteString.copyFromUtf8(Integer.toString(write.number));
    return PutRequest.newBuilder().setKey(KEY).setValue(value).build();
  }

  /// Returns the newest write in `store`, and records those that no store has shown yet.
  Write stateOf(KvStore store) {
    return stateAt(store, store.revision());
  }

  private Write stateAt(KvStore store, long revision) {
    List<byte[]> found =
        store.range(RangeQuery.of(KEY, ByteString.EMPTY).withRevision(revision)).kvs();
    if (found.isEmpty()) {
      return empty;
    }
    KeyValue row = parse(found.getFirst());
    Write write = writes.get(Integer.parseInt(row.getValue().toStringUtf8()));
    if (write.parent == null) {
      write.revision = row.getModRevision();
      write.parent = stateAt(store, write.revision - 1);
    }
    Broken.unless(
        write.revision == row.getModRevision(),
        Rule.REVISIONS,
        () -> "%s is also at revision %d".formatted(write, row.getModRevision()));
    return write;
  }

  private static KeyValue parse(byte[] row) {
    try {
      return KeyValue.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}

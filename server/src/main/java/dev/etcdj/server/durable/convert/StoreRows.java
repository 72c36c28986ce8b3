package dev.etcdj.server.durable.convert;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.server.durable.snapshot.SnapshotStore;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The rows of a store of either kind, in etcd's layout. Small buckets can be edited in memory. The
/// store itself is only read.
final class StoreRows {
  private static final byte[] CONSISTENT_INDEX = "consistent_index".getBytes(US_ASCII);
  private static final byte[] TERM = "term".getBytes(US_ASCII);
  private static final byte[] STORAGE_VERSION = "storageVersion".getBytes(US_ASCII);

  private final Source source;
  private final Map<Bucket, NavigableMap<byte[], byte[]>> edited = new EnumMap<>(Bucket.class);

  /// Receives one row. Its value is the first `length` bytes of `value`, until the call returns.
  interface Visitor {
    void visit(byte[] key, byte[] value, int length);
  }

  private interface Source {
    void forEach(Bucket bucket, Visitor visitor);
  }

  private StoreRows(Source source) {
    this.source = source;
  }

  static StoreRows of(BboltReader reader) {
    return new StoreRows(
        (bucket, visitor) -> {
          BboltReader.Cursor row = reader.cursor(bucket.text());
          while (row.next()) {
            visitor.visit(row.key(), row.value(), row.value().length);
          }
        });
  }

  static StoreRows of(ReadView view) {
    return new StoreRows(
        (bucket, visitor) -> {
          if (bucket == Bucket.AUTH_USERS || bucket == Bucket.AUTH_ROLES) {
            NamedRows.forEach(
                view, bucket, (name, row) -> visitor.visit(name.toByteArray(), row, row.length));
            return;
          }
          view.scanLent(
              bucket,
              new byte[0],
              null,
              (key, value, length) -> {
                visitor.visit(key, value, length);
                return true;
              });
        });
  }

  /// Visits the rows of `bucket` in key order.
  void forEach(Bucket bucket, Visitor visitor) {
    NavigableMap<byte[], byte[]> rows = edited.get(bucket);
    if (rows == null) {
      source.forEach(bucket, visitor);
    } else {
      rows.forEach((key, value) -> visitor.visit(key, value, value.length));
    }
  }

  /// Loads a small bucket into memory. Changes to the result show in all other methods.
  NavigableMap<byte[], byte[]> edit(Bucket bucket) {
    return edited.computeIfAbsent(
        bucket,
        _ -> {
          NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
          source.forEach(
              bucket, (key, value, length) -> rows.put(key.clone(), Arrays.copyOf(value, length)));
          return rows;
        });
  }

  void clear(Bucket bucket) {
    edited.put(bucket, new TreeMap<>(Arrays::compareUnsigned));
  }

  /// A cursor over `bucket` if it was edited, else null.
  SnapshotStore.@Nullable Rows editedRows(Bucket bucket) {
    NavigableMap<byte[], byte[]> rows = edited.get(bucket);
    return rows == null ? null : new MapCursor(rows.entrySet().iterator());
  }

  private static final class MapCursor implements SnapshotStore.Rows {
    private final Iterator<Map.Entry<byte[], byte[]>> rest;
    private Map.@Nullable Entry<byte[], byte[]> row;

    MapCursor(Iterator<Map.Entry<byte[], byte[]>> rest) {
      this.rest = rest;
    }

    @Override
    public boolean next() {
      row = rest.hasNext() ? rest.next() : null;
      return row != null;
    }

    @Override
    public byte[] key() {
      return Objects.requireNonNull(row).getKey();
    }

    @Override
    public byte[] value() {
      return Objects.requireNonNull(row).getValue();
    }
  }

  /// The index of the last applied entry, or 0.
  long consistentIndex() {
    return number(CONSISTENT_INDEX);
  }

  /// The term of the last applied entry, or 0.
  long term() {
    return number(TERM);
  }

  void setTerm(long term) {
    edit(Bucket.META).put(TERM, ByteBuffer.allocate(Long.BYTES).putLong(term).array());
  }

  private long number(byte[] key) {
    byte[] value = edit(Bucket.META).get(key);
    if (value != null && value.length != Long.BYTES) {
      throw new IllegalArgumentException(new String(key, US_ASCII) + " is not a number");
    }
    return value == null ? 0 : ByteBuffer.wrap(value).getLong();
  }

  @Nullable StorageVersion storageVersion() {
    return version(edit(Bucket.META).get(STORAGE_VERSION));
  }

  /// @param version null removes the row
  void setStorageVersion(@Nullable StorageVersion version) {
    if (version == null) {
      edit(Bucket.META).remove(STORAGE_VERSION);
    } else {
      edit(Bucket.META).put(STORAGE_VERSION, version.row());
    }
  }

  @Nullable StorageVersion clusterVersion() {
    return version(edit(Bucket.CLUSTER).get(RowKeys.clusterVersion()));
  }

  void setClusterVersion(StorageVersion version) {
    edit(Bucket.CLUSTER).put(RowKeys.clusterVersion(), version.row());
  }

  private static @Nullable StorageVersion version(byte @Nullable [] row) {
    return row == null ? null : StorageVersion.parse(new String(row, US_ASCII));
  }

  List<Member> members() {
    return edit(Bucket.MEMBERS).values().stream().map(MemberJson::decode).toList();
  }

  Set<Long> removedMembers() {
    return edit(Bucket.MEMBERS_REMOVED).keySet().stream()
        .map(RowKeys::memberId)
        .collect(Collectors.toSet());
  }
}

package dev.etcdj.mvcc.watch;

import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One change as all watchers share it. It holds the stored value, and the previous value once the
/// first watcher has asked for that; it copies neither. Thread-safe: if two threads look the
/// previous value up at once, one result is thrown away.
final class WatchEvent {
  private static final VarHandle WITH_PREVIOUS;
  private static final long OVERHEAD_BYTES = 176;
  private static final byte KEY_TAG = 0x0a;
  private static final byte MOD_REVISION_TAG = 0x18;

  /// Stands in `withPrevious` once the event has left the recent events, so that nobody adds bytes
  /// that are not accounted for any more.
  private static final EncodedEvent FORGOTTEN = new EncodedEvent(false, new byte[0], null);

  static {
    try {
      var lookup = MethodHandles.lookup();
      WITH_PREVIOUS = lookup.findVarHandle(WatchEvent.class, "withPrevious", EncodedEvent.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  // Few fields, and no reference to the store's own event: thousands of these are kept, and the
  // collector moves each a few times.

  private final long revision;
  private final boolean delete;
  private final boolean created;

  /// The stored value.
  private final byte[] keyValue;

  /// Where the key's bytes are: normally inside the stored value, whose first field it is.
  private final byte[] keyHolder;

  private final int keyFrom;
  private final int keyLength;

  /// Read by every stream; if two make it at once, either will do.
  private volatile @Nullable EncodedEvent wire;

  /// Read by every stream and by watch-sync.
  private volatile @Nullable EncodedEvent withPrevious;

  /// Finds a key's value at a revision.
  @FunctionalInterface
  interface Values {
    byte @Nullable [] valueAt(ByteString key, long revision);
  }

  WatchEvent(StoreEvent event) {
    byte[] kv = event.keyValue();
    int length = event.key().size();
    int from = 1 + computeUInt64SizeNoTag(length);
    boolean inside = kv.length >= from + length && kv[0] == KEY_TAG && readVarint(kv, 1) == length;
    this.revision = event.revision().main();
    this.delete = event.delete();
    this.created = event.created();
    this.keyValue = kv;
    this.keyHolder = inside ? kv : event.key().toByteArray();
    this.keyFrom = inside ? from : 0;
    this.keyLength = length;
  }

  /// The key, as a new view of its bytes.
  ByteString key() {
    return UnsafeByteOperations.unsafeWrap(ByteBuffer.wrap(keyHolder, keyFrom, keyLength));
  }

  /// A copy of the key, or of its first `maxBytes`.
  byte[] keyPrefix(int maxBytes) {
    return Arrays.copyOfRange(keyHolder, keyFrom, keyFrom + Math.min(keyLength, maxBytes));
  }

  /// The stored value, read only.
  byte[] keyValue() {
    return keyValue;
  }

  boolean isDelete() {
    return delete;
  }

  long revision() {
    return revision;
  }

  /// Bytes it may hold, previous value not included.
  long weight() {
    return OVERHEAD_BYTES + keyValue.length + keyLength;
  }

  /// The [#weight] that `event` would have.
  static long weightOf(StoreEvent event) {
    return OVERHEAD_BYTES + event.keyValue().length + event.key().size();
  }

  int compareKey(byte[] other) {
    return Arrays.compareUnsigned(keyHolder, keyFrom, keyFrom + keyLength, other, 0, other.length);
  }

  int compareKey(WatchEvent other) {
    return Arrays.compareUnsigned(
        keyHolder,
        keyFrom,
        keyFrom + keyLength,
        other.keyHolder,
        other.keyFrom,
        other.keyFrom + other.keyLength);
  }

  /// @param end exclusive; null: no end
  boolean isBelow(byte @Nullable [] end) {
    return end == null || compareKey(end) < 0;
  }

  /// The event without prev_kv.
  EncodedEvent wire() {
    EncodedEvent made = wire;
    if (made == null) {
      made = new EncodedEvent(delete, delete ? deletedKeyValue() : keyValue, null);
      wire = made;
    }
    return made;
  }

  /// The same with prev_kv, if it was already looked up.
  @Nullable EncodedEvent knownWithPrevious() {
    EncodedEvent known = withPrevious;
    return FORGOTTEN.equals(known) ? null : known;
  }

  /// Looks prev_kv up unless known (WATCH-57..59).
  ///
  /// @return bytes the event grew by
  long resolvePrevious(Values values) {
    if (withPrevious != null) {
      return 0;
    }
    EncodedEvent made = encodeWithPrevious(values);
    return WITH_PREVIOUS.compareAndSet(this, (EncodedEvent) null, made) ? made.previousBytes() : 0;
  }

  /// Keeps no further previous value.
  ///
  /// @return bytes given up
  long forget() {
    EncodedEvent had = (EncodedEvent) WITH_PREVIOUS.getAndSet(this, FORGOTTEN);
    return had == null ? 0 : had.previousBytes();
  }

  /// The event with prev_kv, looked up without regard to what is known.
  EncodedEvent encodeWithPrevious(Values values) {
    byte[] previous = created ? null : values.valueAt(key(), revision - 1);
    return previous == null ? wire() : wire().withPrevious(previous);
  }

  /// Key and mod_revision; a stored tombstone does not hold the latter (WATCH-40, KV-8).
  private byte[] deletedKeyValue() {
    byte[] to =
        new byte
            [2 + computeUInt64SizeNoTag(keyLength) + keyLength + computeUInt64SizeNoTag(revision)];
    to[0] = KEY_TAG;
    int at = WireKeyValue.putVarint(to, 1, keyLength);
    System.arraycopy(keyHolder, keyFrom, to, at, keyLength);
    at += keyLength;
    to[at++] = MOD_REVISION_TAG;
    at = WireKeyValue.putVarint(to, at, revision);
    assert at == to.length;
    return to;
  }

  private static int readVarint(byte[] from, int start) {
    int value = 0;
    int shift = 0;
    for (int at = start; at < from.length && shift < 32; at++, shift += 7) {
      value |= (from[at] & 0x7f) << shift;
      if (from[at] >= 0) {
        return value;
      }
    }
    return -1;
  }
}

package dev.etcdj.mvcc.backend;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// A list of values that are left where they are: in the map of the file, or in a memtable. Takes
/// 12 bytes for each, however long they are, and a small object for one that has to be put
/// together.
///
/// What a [ReadView] added is readable until that view is closed, and not one call longer: the
/// memory may be anything then. One thread at a time.
public final class PinnedValues {
  private static final int FIRST_VALUES = 64;

  /// All memory, of which values in a map are slices.
  static final MemorySegment MEMORY = memory();

  private int size;
  private int[] lengths = new int[FIRST_VALUES];

  /// Where each value begins in memory; 0 for those in `others`.
  private long[] addresses = new long[FIRST_VALUES];

  /// Arrays and [Deferred] values. Null until there is one; as long as the two above from then on.
  private @Nullable Object @Nullable [] others;

  /// Holds one [Deferred] value at a time, so that a list does not allocate its size on the heap.
  private byte[] buffer = {};

  @SuppressWarnings("restricted") // whoever may load LMDB may do this
  private static MemorySegment memory() {
    return MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
  }

  /// Adds a value that is an array, which stays as it is.
  public void add(byte[] value) {
    addOther(value, value.length);
  }

  /// A value that is not in one place as it is, so that it is put together when it is asked for.
  interface Deferred {
    /// @param buffers returns an array of at least the given length
    /// @return a read-only array that begins with the value
    byte[] read(IntFunction<byte[]> buffers);
  }

  void add(Deferred value, int length) {
    addOther(value, length);
  }

  private void addOther(Object value, int length) {
    int at = next(length);
    if (others == null) {
      others = new Object[lengths.length];
    }
    others[at] = value;
  }

  /// Adds the bytes between position and limit of a direct buffer. The buffer may change
  /// afterwards; what it stands on may not.
  void addDirect(ByteBuffer value) {
    int at = next(value.remaining());
    addresses[at] = MemorySegment.ofBuffer(value).address();
  }

  private int next(int length) {
    if (size == lengths.length) {
      int room = 2 * size;
      lengths = Arrays.copyOf(lengths, room);
      addresses = Arrays.copyOf(addresses, room);
      others = others == null ? null : Arrays.copyOf(others, room);
    }
    lengths[size] = length;
    return size++;
  }

  /// Forgets all values.
  public void clear() {
    if (others != null) {
      Arrays.fill(others, 0, size, null);
    }
    size = 0;
  }

  /// Values added so far.
  public int size() {
    return size;
  }

  /// Bytes of value `at`; also when the view is closed.
  public int length(int at) {
    return lengths[at];
  }

  /// Value `at`, in place unless it is split or compressed: read only, until the next call.
  public ByteBuffer get(int at) {
    Object other = others == null ? null : others[at];
    if (other instanceof Deferred deferred) {
      return ByteBuffer.wrap(deferred.read(this::buffer), 0, lengths[at]);
    }
    return other instanceof byte[] array
        ? ByteBuffer.wrap(array)
        : MEMORY.asSlice(addresses[at], lengths[at]).asByteBuffer();
  }

  private byte[] buffer(int length) {
    if (buffer.length < length) {
      buffer = new byte[length];
    }
    return buffer;
  }
}

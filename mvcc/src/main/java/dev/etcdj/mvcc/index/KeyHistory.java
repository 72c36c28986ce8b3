package dev.etcdj.mvcc.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The changes before a key's newest put, oldest first, in rows as wide as the widest needs:
/// three bytes over eight million revisions, one more where a transaction had written something
/// before, and up to two more while the lengths of the values differ by less than 32 KiB. Creation
/// and version are counted when they are asked for: they follow from the deletions between the
/// changes.
///
/// ```
/// head:   | create 8 | puts before 8 | base 8 | base length 4 |
///         | change bytes 1 | sub bytes 1 | length bytes 1 |
/// row:    | change | sub | length |                                      all little-endian
/// change: (main revision - base) * 2, plus 1 for a deletion
/// length: the value's length - base length, in ZigZag encoding; 0 for a deletion
/// ```
///
/// The first two tell of the generation that the oldest change belongs to what compaction may have
/// taken: its first main revision, and its puts before that change. `base` is that change's main
/// revision, and `base length` the length of a value that the key has had.
///
/// Immutable to its readers. [#append] may write behind the changes they see into the same array:
/// only the newest version of a history is ever appended to, because a write that was begun is
/// never taken back, so no change is written twice.
sealed class KeyHistory {
  private static final int CREATE = 0;
  private static final int BEFORE = 8;
  private static final int BASE = 16;
  private static final int BASE_LENGTH = 24;
  private static final int CHANGE_BYTES = 28;
  private static final int SUB_BYTES = 29;
  private static final int LENGTH_BYTES = 30;
  private static final int ROWS = 31;

  /// This object and its array, without what that holds.
  private static final int OBJECT_BYTES = 40;

  /// What a history takes beside its rows.
  static final int FIXED_BYTES = OBJECT_BYTES + ROWS;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  /// No search for the start of a generation looks at more rows than this.
  static final int STRIDE = 256;

  private static final int[] NO_STARTS = {};

  private final byte[] bytes;
  private final int count;

  /// The bytes that each column of a row takes.
  private record Widths(int change, int sub, int length) {}

  private KeyHistory(byte[] bytes, int count) {
    this.bytes = bytes;
    this.count = count;
  }

  /// Only a history of several rows keeps the sum of their lengths, because most histories have
  /// one row.
  private static final class Summed extends KeyHistory {
    private final long sum;

    Summed(byte[] bytes, int count, long sum) {
      super(bytes, count);
      this.sum = sum;
    }

    @Override
    long valueBytes() {
      return sum;
    }
  }

  /// A history of at least [#STRIDE] rows also keeps where its generations start.
  private static final class Indexed extends KeyHistory {
    /// The further fields, and the header of `starts`.
    private static final int EXTRA_BYTES = 24;

    private final long sum;
    private final int[] starts;

    Indexed(byte[] bytes, int count, long sum, int[] starts) {
      super(bytes, count);
      this.sum = sum;
      this.starts = starts;
    }

    @Override
    long valueBytes() {
      return sum;
    }

    @Override
    int[] starts() {
      return starts;
    }

    @Override
    long bytes() {
      return super.bytes() + EXTRA_BYTES + (long) Integer.BYTES * starts.length;
    }
  }

  /// Element `i` is the oldest row of the generation of row `(i + 1) * STRIDE`.
  int[] starts() {
    return NO_STARTS;
  }

  /// Returns this with all of its [#starts], of which `known` are the first.
  private KeyHistory withStarts(int[] known) {
    if (count < STRIDE) {
      return this;
    }
    int[] starts = known.length == count / STRIDE ? known : Arrays.copyOf(known, count / STRIDE);
    for (int i = known.length; i < starts.length; i++) {
      int floor = i * STRIDE;
      int first = generationFrom(floor, floor + STRIDE);
      starts[i] = first > floor || i == 0 ? first : starts[i - 1];
    }
    return new Indexed(bytes, count, valueBytes(), starts);
  }

  private static KeyHistory of(byte[] bytes, int count, long valueBytes) {
    return count > 1 ? new Summed(bytes, count, valueBytes) : new KeyHistory(bytes, count);
  }

  /// `history` (null: none) with one more change, which continues it: see [#continues].
  ///
  /// @param length of the value; 0 for a deletion
  static KeyHistory append(
      @Nullable KeyHistory history, long main, int sub, long create, long version, int length) {
    boolean deletes = version == 0;
    KeyHistory roomy =
        history == null
            ? new KeyHistory(
                head(create, version - 1, main, length, new Widths(1, width(sub), 0), 1), 0)
            : history.withRoomFor(main, sub, history.encodeLength(length, deletes));
    roomy.write(roomy.count, main, sub, deletes, length);
    return of(roomy.bytes, roomy.count + 1, roomy.valueBytes() + length).withStarts(roomy.starts());
  }

  private KeyHistory withRoomFor(long main, int sub, long encodedLength) {
    int changeBytes = changeWidth(main - field(BASE));
    int subBytes = Math.max(bytes[SUB_BYTES], width(sub));
    int lengthBytes = Math.max(bytes[LENGTH_BYTES], width(encodedLength));
    boolean fits =
        changeBytes <= bytes[CHANGE_BYTES]
            && subBytes == bytes[SUB_BYTES]
            && lengthBytes == bytes[LENGTH_BYTES]
            && start(count + 1) <= bytes.length;
    if (fits) {
      return this;
    }
    int room = Math.max(2, count + count / 2);
    Widths widths = new Widths(changeBytes, subBytes, lengthBytes);
    return copy(0, head(field(CREATE), field(BEFORE), field(BASE), baseLength(), widths, room));
  }

  /// Whether a change may follow another one of the same key: nothing is missing between them.
  static boolean continues(long createBefore, long versionBefore, long create, long version) {
    return version == 0
        ? versionBefore > 0
        : version == versionBefore + 1 && (version == 1 || create == createBefore);
  }

  /// Row of the newest change with main ≤ `revision`, -1 for none.
  int find(long revision) {
    int low = 0;
    int high = count;
    while (low < high) {
      int mid = (low + high) >>> 1;
      if (main(mid) <= revision) {
        low = mid + 1;
      } else {
        high = mid;
      }
    }
    return low - 1;
  }

  /// Memory that it takes, in bytes.
  long bytes() {
    return OBJECT_BYTES + bytes.length;
  }

  int count() {
    return count;
  }

  long main(int row) {
    return field(BASE) + (read(start(row), bytes[CHANGE_BYTES]) >>> 1);
  }

  int sub(int row) {
    return (int) read(start(row) + bytes[CHANGE_BYTES], bytes[SUB_BYTES]);
  }

  /// The length of the change's value; 0 for a deletion.
  int length(int row) {
    long encoded = read(start(row + 1) - bytes[LENGTH_BYTES], bytes[LENGTH_BYTES]);
    return deletes(row) ? 0 : (int) (baseLength() + ((encoded >>> 1) ^ -(encoded & 1)));
  }

  /// The sum of all [#length]s.
  long valueBytes() {
    return count == 0 ? 0 : length(0);
  }

  /// Whether the change deleted the key.
  boolean deletes(int row) {
    return (bytes[start(row)] & 1) != 0;
  }

  /// Main revision that began the generation of a put.
  long create(int row) {
    int first = generation(row);
    return first == 0 ? field(CREATE) : main(first);
  }

  /// Puts in the generation of a put, up to this one.
  long version(int row) {
    int first = generation(row);
    return row - first + 1 + (first == 0 ? field(BEFORE) : 0);
  }

  /// Oldest row that is known of a put's generation.
  private int generation(int row) {
    int floor = row - row % STRIDE;
    int first = generationFrom(floor, row);
    return first > floor || floor == 0 ? first : starts()[floor / STRIDE - 1];
  }

  /// The same, but at least `floor`.
  private int generationFrom(int floor, int row) {
    int first = row;
    while (first > floor && !deletes(first - 1)) {
      first--;
    }
    return first;
  }

  /// Rows that no read at `revision` or later needs, from the oldest. `supersededAt` is the main
  /// revision of the change that follows the last row.
  int prunable(long revision, long supersededAt) {
    int newest = find(revision);
    if (newest < 0) {
      return 0;
    }
    boolean covered = newest == count - 1 && supersededAt <= revision;
    return covered || deletes(newest) ? newest + 1 : newest;
  }

  /// Without the `oldest` rows; null when none is left.
  @Nullable KeyHistory without(int oldest) {
    if (oldest == 0) {
      return this;
    }
    if (oldest == count) {
      return null;
    }
    long base = main(oldest);
    int changeBytes = changeWidth(main(count - 1) - base);
    long before = version(oldest) - 1;
    Widths widths = new Widths(changeBytes, bytes[SUB_BYTES], bytes[LENGTH_BYTES]);
    return copy(oldest, head(create(oldest), before, base, baseLength(), widths, count - oldest));
  }

  /// An array without rows, and with `room` for so many.
  private static byte[] head(
      long create, long before, long base, int baseLength, Widths widths, int room) {
    long rowBytes = (long) widths.change + widths.sub + widths.length;
    byte[] bytes = new byte[Math.toIntExact(ROWS + room * rowBytes)];
    LONG.set(bytes, CREATE, create);
    LONG.set(bytes, BEFORE, before);
    LONG.set(bytes, BASE, base);
    INT.set(bytes, BASE_LENGTH, baseLength);
    bytes[CHANGE_BYTES] = (byte) widths.change;
    bytes[SUB_BYTES] = (byte) widths.sub;
    bytes[LENGTH_BYTES] = (byte) widths.length;
    return bytes;
  }

  /// The rows from `first` on, behind another head.
  private KeyHistory copy(int first, byte[] head) {
    long keptBytes = valueBytes();
    for (int row = 0; row < first; row++) {
      keptBytes -= length(row);
    }
    KeyHistory copy = of(head, count - first, keptBytes);
    if (first == 0 && copy.start(count) == start(count)) { // no column has become wider
      System.arraycopy(bytes, ROWS, head, ROWS, start(count) - ROWS);
    } else {
      for (int row = first; row < count; row++) {
        copy.write(row - first, main(row), sub(row), deletes(row), length(row));
      }
    }
    return copy.withStarts(first == 0 ? starts() : NO_STARTS);
  }

  private void write(int row, long main, int sub, boolean deletes, int length) {
    write(start(row), bytes[CHANGE_BYTES], (main - field(BASE)) << 1 | (deletes ? 1 : 0));
    write(start(row) + bytes[CHANGE_BYTES], bytes[SUB_BYTES], sub);
    write(start(row + 1) - bytes[LENGTH_BYTES], bytes[LENGTH_BYTES], encodeLength(length, deletes));
  }

  private long encodeLength(int length, boolean deletes) {
    long difference = deletes ? 0 : (long) length - baseLength();
    return (difference << 1) ^ (difference >> 63);
  }

  private int baseLength() {
    return (int) INT.get(bytes, BASE_LENGTH);
  }

  private void write(int at, int width, long number) {
    for (int i = 0; i < width; i++) {
      bytes[at + i] = (byte) (number >>> Byte.SIZE * i);
    }
  }

  /// Takes the eight bytes that end with the number: those behind it may not exist.
  private long read(int at, int width) {
    return width == 0 ? 0 : field(at + width - Long.BYTES) >>> Long.SIZE - Byte.SIZE * width;
  }

  private long field(int at) {
    return (long) LONG.get(bytes, at);
  }

  private int start(int row) {
    return ROWS + row * (bytes[CHANGE_BYTES] + bytes[SUB_BYTES] + bytes[LENGTH_BYTES]);
  }

  private static int changeWidth(long sinceBase) {
    return width(sinceBase << 1 | 1);
  }

  /// Bytes that an unsigned number needs; none for 0.
  private static int width(long number) {
    return Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(number), Byte.SIZE);
  }
}

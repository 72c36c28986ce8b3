package dev.etcdj.mvcc.backend;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;

/// Reads an LMDB file before LMDB does, which trusts it: a file cut off or overwritten would end
/// the process. All pages that the newest state reaches are visited: their headers, the extent of
/// their nodes, that keys ascend and none is missing, and that no page has two uses, one of which
/// may be to be free. What values hold is left to [RowChecksum].
///
/// The time for this must not grow with the bytes of the values. So in a large file of format 3 the
/// leaves of [Blobs] are not visited. A damaged one fails a checksum when it is read, or at worst
/// crashes the process inside LMDB.
///
/// ```
/// page:   | number 8 | pad 2 | flags 2 | lower 2 | upper 2 | node offsets 2 each … nodes |
///         overflow pages have the count of pages, 4 bytes, in place of lower and upper
/// meta:   | header 16 | magic 4 | version 4 | address 8 | map size 8 | free db 48 | main db 48 |
///         | last page 8 | transaction 8 |                     pages 0 and 1; greatest wins
/// db:     | page size or pad 4 | flags 2 | depth 2 | branch 8 | leaf 8 | overflow 8 |
///         | entries 8 | root 8 |
/// branch: | page number 0..31 4 | page number 32..47 2 | key bytes 2 | key |
/// leaf:   | value bytes 4 | flags 2 | key bytes 2 | key | value, or first overflow page, or db |
/// ```
///
/// Numbers are little-endian: a file of a machine of the other kind is foreign.
final class LmdbFileCheck {
  private static final int MAGIC = 0xBEEFC0DE;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 16;
  private static final int DB_BYTES = 48;
  private static final int DB_ENTRIES = 32;
  private static final int META_BYTES = 152;
  private static final int FREE_DB = 40;
  private static final int MAIN_DB = 88;
  private static final int MIN_PAGE_BYTES = 512;
  private static final int MAX_PAGE_BYTES = 32_768;
  private static final int BRANCH = 0x01;
  private static final int LEAF = 0x02;
  private static final int OVERFLOW = 0x04;
  private static final int META = 0x08;
  private static final int BIG_DATA = 0x01;
  private static final int SUB_DB = 0x02;
  /// A file up to this size is checked whole.
  static final long WHOLE_CHECK_BYTES = 256 << 20;

  private static final int MAX_DEPTH = 32;
  private static final long NO_PAGE = -1;

  private static final ValueLayout.OfShort SHORT =
      JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfInt INT =
      JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfLong LONG =
      JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private final Path file;
  private final MemorySegment bytes;
  private final long wholeCheckBytes;

  /// Whether only a part of the pages is read, which lie scattered among the others.
  private boolean sparse;

  private int pageBytes;
  private long lastPage;

  /// Pages whose use is known.
  private BitSet used = new BitSet();

  /// Leaf nodes of the tree that is walked, so far.
  private long entries;

  /// Where the last key and the last separator behind it stand; 0 for none. Keys that follow must
  /// be above the one and not below the other.
  private long lastKey;

  private long separator;

  /// What a tree holds.
  private enum Tree {
    /// Lists of free pages, by number of a transaction.
    FREE,
    /// Databases by name.
    NAMES,
    ROWS,
    /// Rows whose leaves are not read.
    UNREAD_ROWS
  }

  private LmdbFileCheck(Path file, MemorySegment bytes, long wholeCheckBytes) {
    this.wholeCheckBytes = wholeCheckBytes;
    this.file = file;
    this.bytes = bytes;
  }

  /// @param mapBytes what the file will be mapped with
  /// @throws StorageException naming the first thing that is not as it should be; an empty file is
  ///     as it should be, being what a crash at the very beginning leaves
  static void check(Path file, long mapBytes) {
    check(file, mapBytes, WHOLE_CHECK_BYTES);
  }

  /// The same with another limit for files that are checked whole.
  static void check(Path file, long mapBytes, long wholeCheckBytes) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        Arena arena = Arena.ofConfined()) {
      long length = channel.size();
      if (length > 0) {
        MemorySegment all = channel.map(FileChannel.MapMode.READ_ONLY, 0, length, arena);
        new LmdbFileCheck(file, all, wholeCheckBytes).run(mapBytes);
      }
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read", e);
    }
  }

  /// Refuses what is no LMDB file by its first page, which never changes. Reads only.
  ///
  /// @throws StorageException when it is the file of something else
  static void requireLmdb(Path file) {
    ByteBuffer head = head(file);
    if (!head.hasRemaining() && head.getInt(HEADER_BYTES) != MAGIC) {
      throw new StorageException(
          file, HEADER_BYTES, "is no store of this program, or its head is damaged");
    }
  }

  /// Whether `file` begins as a file of LMDB does, whole or not.
  static boolean isLmdb(Path file) {
    return head(file).getInt(HEADER_BYTES) == MAGIC;
  }

  /// Not filled when the file is short or missing.
  private static ByteBuffer head(Path file) {
    ByteBuffer head = ByteBuffer.allocate(HEADER_BYTES + 4).order(ByteOrder.LITTLE_ENDIAN);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      while (head.hasRemaining() && channel.read(head) >= 0) {}
    } catch (NoSuchFileException none) {
      return head;
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read", e);
    }
    return head;
  }

  private void run(long mapBytes) {
    checkMeta(0);
    pageBytes = bytes.get(INT, FREE_DB);
    if (Integer.bitCount(pageBytes) != 1
        || pageBytes < MIN_PAGE_BYTES
        || pageBytes > MAX_PAGE_BYTES) {
      throw wrong(FREE_DB, "a page size", pageBytes);
    }
    checkMeta(pageBytes);
    long first = bytes.get(LONG, META_BYTES - 8);
    long second = bytes.get(LONG, pageBytes + META_BYTES - 8);
    long newest = second > first ? pageBytes : 0;
    // LMDB compares these numbers unsigned, and finds a reader's meta page by the lowest bit.
    if (first < 0 || second < 0 || Math.max(first, second) % 2 != newest / pageBytes) {
      throw wrong(
          newest + META_BYTES - 8,
          "a transaction that fits its meta page",
          Math.max(first, second));
    }
    lastPage = bytes.get(LONG, newest + META_BYTES - 16);
    if (lastPage < 1 || (lastPage + 1) > mapBytes / pageBytes) {
      throw wrong(newest + META_BYTES - 16, "a last page within " + mapBytes + " bytes", lastPage);
    }
    used = new BitSet((int) Math.min(Integer.MAX_VALUE, lastPage + 1));
    checkDb(newest + FREE_DB, Tree.FREE);
    checkDb(newest + MAIN_DB, Tree.NAMES);
    // LMDB need not write free pages, but all others must be there, also the unread ones.
    int missing = used.nextClearBit((int) (bytes.byteSize() / pageBytes));
    if (sparse && missing <= lastPage) {
      throw cutOff(missing, 1);
    }
  }

  private void checkMeta(long at) {
    if (bytes.byteSize() < at + META_BYTES) {
      throw new StorageException(
          file, bytes.byteSize(), "an LMDB meta page up to byte " + (at + META_BYTES), "the end");
    }
    if (bytes.get(INT, at + HEADER_BYTES) != MAGIC) {
      throw wrong(at + HEADER_BYTES, "LMDB's magic " + MAGIC, bytes.get(INT, at + HEADER_BYTES));
    }
    if (bytes.get(INT, at + HEADER_BYTES + 4) != VERSION) {
      throw wrong(at + HEADER_BYTES + 4, "data version 1", bytes.get(INT, at + HEADER_BYTES + 4));
    }
    int flags = flags(at);
    if ((flags & META) == 0) {
      throw wrong(at + 10, "the flags of a meta page", flags);
    }
  }

  private void checkDb(long at, Tree tree) {
    long root = bytes.get(LONG, at + DB_BYTES - 8);
    int depth = bytes.get(SHORT, at + 6);
    long entriesBefore = entries;
    long lastKeyBefore = lastKey;
    entries = 0;
    lastKey = 0;
    separator = 0;
    if (root != NO_PAGE) {
      if (depth < 1 || depth > MAX_DEPTH) {
        throw wrong(at + 6, "a tree of 1 to " + MAX_DEPTH + " levels", depth);
      }
      checkPage(root, at + DB_BYTES - 8, depth, tree);
    }
    if (tree != Tree.UNREAD_ROWS && bytes.get(LONG, at + DB_ENTRIES) != entries) {
      throw wrong(at + DB_ENTRIES, entries + " entries", bytes.get(LONG, at + DB_ENTRIES));
    }
    entries = entriesBefore;
    lastKey = lastKeyBefore;
    separator = 0;
  }

  /// @param from where the page's number stands
  /// @param level 1 for leaves
  private void checkPage(long page, long from, int level, Tree tree) {
    if (level == 1 && tree == Tree.UNREAD_ROWS) {
      reserve(page, 1, from);
      return;
    }
    long at = enter(page, 1, from);
    int kind = level == 1 ? LEAF : BRANCH;
    if (flags(at) != kind) {
      throw wrong(at + 10, "page flags " + kind, flags(at));
    }
    int lower = unsigned(at + 12);
    int upper = unsigned(at + 14);
    if (lower < HEADER_BYTES || lower % 2 != 0 || upper < lower || upper > pageBytes) {
      throw wrong(at + 12, "bounds within the page", lower);
    }
    if (sparse && level > (tree == Tree.UNREAD_ROWS ? 2 : 1)) {
      prefetchChildren(at, lower);
    }
    for (int slot = HEADER_BYTES; slot < lower; slot += 2) {
      int offset = unsigned(at + slot);
      if (offset < upper || offset + 8 > pageBytes) {
        throw wrong(at + slot, "a node within " + upper + ".." + pageBytes, offset);
      }
      long node = at + offset;
      int end = offset + 8 + unsigned(node + 6);
      if (level > 1) {
        checkNodeEnd(node, end);
        if (slot > HEADER_BYTES) {
          requireAbove(lastKey, node, tree);
          separator = node;
        }
        checkPage(child(node), node, level - 1, tree);
      } else {
        entries++;
        checkLeaf(at, node, end, tree);
      }
    }
  }

  private long child(long node) {
    return (bytes.get(INT, node) & 0xffff_ffffL) | (long) unsigned(node + 4) << 32;
  }

  /// Has the disk read all children of a branch at once, instead of one for each page fault.
  private void prefetchChildren(long branch, int lower) {
    for (int slot = HEADER_BYTES; slot < lower; slot += 2) {
      int offset = unsigned(branch + slot);
      long child = offset + 8 <= pageBytes ? child(branch + offset) : 0;
      if (child < bytes.byteSize() / pageBytes) {
        Madvise.WILL_NEED.advise(bytes.address() + child * pageBytes, pageBytes);
      }
    }
  }

  /// How the database with the name in `node` is checked. `blobs` sorts before `key`, so the
  /// system's read-ahead, which would read the values too, is off before a large tree is walked.
  private Tree treeNamed(long node) {
    byte[] name = bytes.asSlice(node + 8, unsigned(node + 6)).toArray(ValueLayout.JAVA_BYTE);
    if (bytes.byteSize() <= wholeCheckBytes
        || !new String(name, ISO_8859_1).equals(LmdbFile.BLOBS)) {
      return Tree.ROWS;
    }
    sparse = true;
    Madvise.RANDOM.advise(bytes.address(), bytes.byteSize());
    return Tree.UNREAD_ROWS;
  }

  private void checkLeaf(long page, long node, int valueOffset, Tree tree) {
    int flags = unsigned(node + 4);
    long valueBytes = bytes.get(INT, node) & 0xffff_ffffL;
    long value = page + valueOffset;
    checkNodeEnd(node, valueOffset + (flags == 0 ? valueBytes : flags == BIG_DATA ? 8 : DB_BYTES));
    requireAbove(lastKey, node, tree);
    if (separator != 0 && compare(separator, node, tree) > 0) {
      throw outOfOrder(node);
    }
    separator = 0;
    lastKey = node;
    switch (flags) {
      case 0 -> {
        if (tree == Tree.FREE) {
          checkFree(value, valueBytes);
        }
      }
      case BIG_DATA -> {
        long first = checkOverflow(bytes.get(LONG, value), valueBytes, value);
        if (tree == Tree.FREE) {
          checkFree(first, valueBytes);
        }
      }
      case SUB_DB -> {
        if (tree != Tree.NAMES) {
          throw wrong(node + 4, "plain data", flags);
        }
        checkDb(value, treeNamed(node));
      }
      default -> throw wrong(node + 4, "node flags 0, 1 or 2", flags);
    }
  }

  /// A list of free pages: their count, then their numbers.
  private void checkFree(long at, long valueBytes) {
    long count = valueBytes < Long.BYTES ? -1 : bytes.get(LONG, at);
    if (count < 0 || count > valueBytes / Long.BYTES - 1) {
      throw wrong(at, "a list of pages in " + valueBytes + " bytes", count);
    }
    for (long item = at + Long.BYTES; item <= at + count * Long.BYTES; item += Long.BYTES) {
      use(bytes.get(LONG, item), 1, item);
    }
  }

  private void requireAbove(long lower, long node, Tree tree) {
    if (lower != 0 && compare(lower, node, tree) >= 0) {
      throw outOfOrder(node);
    }
  }

  private StorageException outOfOrder(long node) {
    return new StorageException(file, node, "a key above the one before it", "another");
  }

  /// Compares the keys of two nodes as LMDB does.
  private int compare(long a, long b, Tree tree) {
    int lengthOfA = unsigned(a + 6);
    int lengthOfB = unsigned(b + 6);
    if (tree == Tree.FREE && lengthOfA == Long.BYTES && lengthOfB == Long.BYTES) {
      return Long.compareUnsigned(bytes.get(LONG, a + 8), bytes.get(LONG, b + 8));
    }
    long at =
        MemorySegment.mismatch(bytes, a + 8, a + 8 + lengthOfA, bytes, b + 8, b + 8 + lengthOfB);
    return at < 0 || at == Math.min(lengthOfA, lengthOfB)
        ? Integer.compare(lengthOfA, lengthOfB)
        : Integer.compare(
            bytes.get(ValueLayout.JAVA_BYTE, a + 8 + at) & 0xff,
            bytes.get(ValueLayout.JAVA_BYTE, b + 8 + at) & 0xff);
  }

  private void checkNodeEnd(long node, long end) {
    if (end > pageBytes) {
      throw wrong(node, "a node that ends within its page of " + pageBytes, end);
    }
  }

  /// @return where the value begins
  private long checkOverflow(long page, long valueBytes, long from) {
    long pages = (HEADER_BYTES + valueBytes + pageBytes - 1) / pageBytes;
    long at = enter(page, pages, from);
    if (flags(at) != OVERFLOW) {
      throw wrong(at + 10, "page flags " + OVERFLOW, flags(at));
    }
    if (bytes.get(INT, at + 12) < pages) {
      throw wrong(at + 12, "at least " + pages + " pages", bytes.get(INT, at + 12));
    }
    return at + HEADER_BYTES;
  }

  private void use(long page, long pages, long from) {
    if (page < 2 || page + pages - 1 > lastPage) {
      throw wrong(from, "a page within 2.." + lastPage, page);
    }
    for (long each = page; each < page + pages; each++) {
      if (used.get((int) each)) {
        throw wrong(from, "a page without another use", each);
      }
      used.set((int) each);
    }
  }

  /// Where `page` begins, once it and those behind it are known to exist.
  private long enter(long page, long pages, long from) {
    reserve(page, pages, from);
    long at = page * pageBytes;
    if (bytes.get(LONG, at) != page) {
      throw wrong(at, "page number " + page, bytes.get(LONG, at));
    }
    return at;
  }

  private void reserve(long page, long pages, long from) {
    use(page, pages, from);
    if (bytes.byteSize() < (page + pages) * pageBytes) {
      throw cutOff(page, pages);
    }
  }

  private StorageException cutOff(long page, long pages) {
    String expected = "page " + page + " up to byte " + (page + pages) * pageBytes;
    return new StorageException(file, bytes.byteSize(), expected, "the end");
  }

  private int flags(long page) {
    return unsigned(page + 10);
  }

  private int unsigned(long at) {
    return bytes.get(SHORT, at) & 0xffff;
  }

  private StorageException wrong(long at, String expected, long found) {
    return new StorageException(file, at, expected, Long.toString(found));
  }
}

package dev.etcdj.mvcc.bbolt;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Reads a bbolt file that nobody writes to: the state of its newest valid meta page. Refuses what
/// is foreign, truncated or inconsistent with file, offset, expected and found. Holds one page per
/// level of a tree in memory. Buckets within buckets, which etcd never makes, are refused too.
public final class BboltReader implements AutoCloseable {
  private static final int MOST_LEVELS = 64;

  /// A valid meta page.
  private record Meta(int pageBytes, long root, long pages, long txid) {}

  private final Path file;
  private final FileChannel channel;
  private final long fileBytes;
  private final Meta meta;

  /// Per name the bucket's value in the root: a root page's id, or an inline page.
  private final SequencedMap<String, byte[]> buckets = new LinkedHashMap<>();

  private Listener listener = (_, _) -> {};

  /// Is told which bytes of the file were read, on the thread that has read them.
  @FunctionalInterface
  public interface Listener {
    void read(long offset, long bytes);
  }

  private BboltReader(Path file, FileChannel channel, boolean whole) throws IOException {
    this.file = file;
    this.channel = channel;
    this.fileBytes = channel.size();
    this.meta = newestMeta();
    long needed = meta.pages() * meta.pageBytes();
    if (whole && fileBytes < needed) {
      throw unexpected(fileBytes, "a file of " + needed + " bytes or more", "its end");
    }
    Cursor names = new Cursor(true, page(meta.root(), null));
    while (names.next()) {
      if (names.value().length < BboltFormat.BUCKET_BYTES) {
        throw unexpected(meta.root() * meta.pageBytes(), "a bucket", "a shorter value");
      }
      buckets.put(new String(names.key(), UTF_8), names.value());
    }
  }

  /// @throws StorageException when the file cannot be read or is no whole bbolt file
  public static BboltReader open(Path file) {
    return open(file, true);
  }

  /// As [#open], but the file may lack free pages at its end, as bbolt allows. A page that is in
  /// use and missing fails when it is read.
  public static BboltReader openStore(Path file) {
    return open(file, false);
  }

  private static BboltReader open(Path file, boolean whole) {
    try {
      FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
      try {
        return new BboltReader(file, channel, whole);
      } catch (Throwable failure) {
        channel.close();
        throw failure;
      }
    } catch (IOException failure) {
      throw new StorageException(file, -1, "cannot be read", failure);
    }
  }

  /// Whether `file` begins as a bbolt file does, whole or not. Reads only.
  public static boolean isBbolt(Path file) {
    ByteBuffer head = BboltFormat.buffer(BboltFormat.HEADER_BYTES + Integer.BYTES);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      while (head.hasRemaining() && channel.read(head) >= 0) {}
    } catch (IOException unreadable) {
      return false;
    }
    return !head.hasRemaining() && head.getInt(BboltFormat.HEADER_BYTES) == BboltFormat.MAGIC;
  }

  /// Names of the buckets, ascending.
  public List<String> buckets() {
    return List.copyOf(buckets.sequencedKeySet());
  }

  /// Bytes the file's contents take, free pages included (etcd's dbSize); what follows is unused.
  public long sizeBytes() {
    return meta.pages() * meta.pageBytes();
  }

  /// The bucket's pairs in ascending order of their keys; none when there is no such bucket.
  public Cursor cursor(String bucket) {
    byte[] value = buckets.get(bucket);
    if (value == null) {
      return new Cursor(false, null);
    }
    ByteBuffer header = BboltFormat.buffer(value.length).put(value).flip();
    long root = header.getLong(0);
    if (root != 0) {
      return new Cursor(false, page(root, null));
    }
    if (value.length < BboltFormat.BUCKET_BYTES + BboltFormat.HEADER_BYTES) {
      throw unexpected(-1, "an inline page for bucket " + bucket, value.length + " bytes");
    }
    return new Cursor(false, new BboltPage(file, -1, header, BboltFormat.BUCKET_BYTES));
  }

  /// The same from the first key that is not below `from`.
  public Cursor cursor(String bucket, byte[] from) {
    Cursor cursor = cursor(bucket);
    cursor.seek(from);
    return cursor;
  }

  /// Walks over pairs: [#next] first, then [#key] and [#value], which are copies.
  public final class Cursor {
    private final boolean ofBuckets;
    private final ArrayDeque<Place> path = new ArrayDeque<>();
    private byte @Nullable [] key;
    private byte[] value = {};
    private long pageBytesRead;
    private long pairBytesRead;

    /// Memory of a page that was left, for the next one.
    private @Nullable ByteBuffer spare;

    private static final class Place {
      final BboltPage page;
      int next;

      Place(BboltPage page) {
        this.page = page;
      }
    }

    private Cursor(boolean ofBuckets, @Nullable BboltPage root) {
      this.ofBuckets = ofBuckets;
      if (root != null) {
        path.push(new Place(root));
      }
    }

    /// @return false behind the last pair
    public boolean next() {
      while (!path.isEmpty()) {
        Place place = path.peek();
        if (place.next == place.page.count()) {
          spare = path.pop().page.memory();
        } else if (place.page.isLeaf()) {
          take(place.page, place.next++);
          return true;
        } else {
          descend(place);
        }
      }
      return false;
    }

    private void descend(Place from) {
      BboltPage child = page(from.page.child(from.next++), spare);
      pageBytesRead += child.memory().limit();
      requireWithinFile(pageBytesRead);
      path.push(new Place(child));
      spare = null;
      if (path.size() > MOST_LEVELS) {
        throw unexpected(-1, "at most " + MOST_LEVELS + " levels", "more");
      }
    }

    private void seek(byte[] from) {
      for (Place place = path.peek(); place != null; place = path.peek()) {
        int at = place.page.firstNotBelow(from);
        if (place.page.isLeaf()) {
          place.next = at;
          return;
        }
        // A child's keys begin with its own one, so the wanted ones may begin in the child before.
        place.next = Math.max(0, at - 1);
        descend(place);
      }
    }

    private void take(BboltPage page, int at) {
      byte[] read = page.key(at);
      if (page.isBucket(at) != ofBuckets) {
        throw unexpected(-1, ofBuckets ? "a bucket" : "a pair", ofBuckets ? "a pair" : "a bucket");
      }
      if (key != null && Arrays.compareUnsigned(read, key) <= 0) {
        throw unexpected(-1, "ascending keys", "a key that is not above the one before");
      }
      key = read;
      value = page.value(at);
      pairBytesRead += (long) read.length + value.length;
      requireWithinFile(pairBytesRead);
    }

    /// A walk meets each page and each pair once, unless the tree has a loop or shares bytes.
    private void requireWithinFile(long bytesRead) {
      if (bytesRead > fileBytes) {
        throw unexpected(-1, "a tree of at most " + fileBytes + " bytes", "more");
      }
    }

    public byte[] key() {
      if (key == null) {
        throw new IllegalStateException("before the first pair");
      }
      return key;
    }

    public byte[] value() {
      return value;
    }
  }

  /// @param spare is used if it is large enough
  private BboltPage page(long id, @Nullable ByteBuffer spare) {
    if (id < BboltFormat.FIRST_PAGE || id >= meta.pages()) {
      throw unexpected(-1, "a page below " + meta.pages(), "page " + id);
    }
    long offset = id * meta.pageBytes();
    requireBytes(offset, meta.pageBytes());
    ByteBuffer header = read(offset, room(spare, meta.pageBytes()));
    long overflow = Integer.toUnsignedLong(header.getInt(12));
    if (header.getLong(0) != id) {
      throw unexpected(offset, "page " + id, "page " + header.getLong(0));
    }
    long bytes = (overflow + 1) * meta.pageBytes();
    if (id + overflow >= meta.pages() || bytes > Integer.MAX_VALUE - 8) {
      throw unexpected(offset, "overflow within the file", overflow + " pages");
    }
    if (overflow == 0) {
      return new BboltPage(file, offset, header, 0);
    }
    requireUse(offset, header, overflow * meta.pageBytes());
    requireBytes(offset, bytes);
    ByteBuffer whole =
        header.capacity() >= bytes
            ? header.limit((int) bytes).position(meta.pageBytes())
            : BboltFormat.buffer((int) bytes).put(header);
    return new BboltPage(file, offset, read(offset, whole), 0);
  }

  /// The meta page may name more or larger pages than the file has, and they must get no memory.
  private void requireBytes(long offset, long bytes) {
    if (bytes > fileBytes - offset) {
      throw unexpected(Math.max(offset, fileBytes), bytes + " bytes from " + offset, "the end");
    }
  }

  private static ByteBuffer room(@Nullable ByteBuffer spare, int bytes) {
    return spare != null && spare.capacity() >= bytes
        ? spare.clear().limit(bytes)
        : BboltFormat.buffer(bytes);
  }

  /// A page is as long as its data needs, so that a damaged length is found before memory is taken
  /// for it.
  private void requireUse(long offset, ByteBuffer header, long leastBytes) {
    int last = Math.max(0, (header.getShort(10) & 0xffff) - 1);
    long element = BboltFormat.HEADER_BYTES + (long) last * BboltFormat.ELEMENT_BYTES;
    ByteBuffer fields =
        element + BboltFormat.ELEMENT_BYTES <= header.limit()
            ? header.slice((int) element, BboltFormat.ELEMENT_BYTES).order(header.order())
            : read(offset + element, BboltFormat.ELEMENT_BYTES);
    boolean leaf = header.getShort(8) == BboltFormat.LEAF;
    long end = element;
    for (int at = leaf ? 4 : 0; at < (leaf ? 16 : 8); at += 4) {
      end += Integer.toUnsignedLong(fields.getInt(at));
    }
    if (end < leastBytes) {
      throw unexpected(offset, "data of more than " + leastBytes + " bytes", end + " bytes");
    }
  }

  private Meta newestMeta() {
    List<Meta> valid = new ArrayList<>();
    Meta first = metaAt(0);
    if (first != null) {
      valid.add(first);
    }
    for (int pageBytes = 1024; pageBytes <= 1 << 24; pageBytes *= 2) {
      Meta second = first == null || first.pageBytes() == pageBytes ? metaAt(pageBytes) : null;
      if (second != null && second.pageBytes() == pageBytes) {
        valid.add(second);
        break;
      }
    }
    return valid.stream()
        .max((left, right) -> Long.compareUnsigned(left.txid(), right.txid()))
        .orElseThrow(() -> unexpected(0, "a bbolt meta page", "none, nor a second one"));
  }

  private @Nullable Meta metaAt(long offset) {
    if (fileBytes < offset + BboltFormat.HEADER_BYTES + BboltFormat.META_BYTES) {
      return null;
    }
    ByteBuffer meta = read(offset, BboltFormat.HEADER_BYTES + BboltFormat.META_BYTES);
    int start = BboltFormat.HEADER_BYTES;
    int pageBytes = meta.getInt(start + 8);
    boolean valid =
        meta.getInt(start) == BboltFormat.MAGIC
            && meta.getInt(start + 4) == BboltFormat.VERSION
            && meta.getLong(start + 56) == BboltFormat.checksum(meta, start)
            && pageBytes >= 1024
            && Integer.bitCount(pageBytes) == 1
            && Long.compareUnsigned(meta.getLong(start + 40), Long.MAX_VALUE / pageBytes) <= 0;
    return valid
        ? new Meta(
            pageBytes, meta.getLong(start + 16), meta.getLong(start + 40), meta.getLong(start + 48))
        : null;
  }

  private ByteBuffer read(long offset, int bytes) {
    return read(offset, BboltFormat.buffer(bytes));
  }

  /// Fills the rest of `into`, whose beginning stands for `offset`.
  private ByteBuffer read(long offset, ByteBuffer into) {
    int bytes = into.limit();
    int had = into.position();
    try {
      while (into.hasRemaining()) {
        if (channel.read(into, offset + into.position()) < 0) {
          throw unexpected(offset + into.position(), bytes + " bytes from " + offset, "the end");
        }
      }
    } catch (IOException failure) {
      throw new StorageException(file, offset, "cannot be read", failure);
    }
    listener.read(offset + had, bytes - had);
    return into.flip();
  }

  /// To be set before another thread has this reader.
  public void listen(Listener to) {
    listener = to;
  }

  private StorageException unexpected(long offset, String expected, String found) {
    return BboltFormat.unexpected(file, offset, expected, found);
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException failure) {
      throw new StorageException(file, -1, "cannot be closed", failure);
    }
  }
}

package dev.etcdj.testkit.disk;

import dev.etcdj.testkit.disk.FaultyDisk.Survival;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Contents of a file, twice: as readers see them, and as they are on the disk. The changes between
/// the two are kept one by one, because a crash may keep any part of them.
final class MemoryFile implements MemoryNode {
  private static final int SECTOR_BYTES = 512;

  private Image live = new Image();
  private final Image durable = new Image();
  private final List<Change> unsynced = new ArrayList<>();

  /// The open handle that holds the file's lock; null when it is free.
  @Nullable Object lockHolder;

  int size() {
    return live.size;
  }

  byte[] contents() {
    return live.contents();
  }

  void read(ByteBuffer into, long position, int bytes) {
    into.put(live.bytes, (int) position, bytes);
  }

  void write(long position, byte[] bytes) {
    change(new Change(position, bytes));
  }

  /// Cuts the file, or lengthens it by zeros.
  void resize(long size) {
    change(new Change(size, null));
  }

  private void change(Change change) {
    live.apply(change);
    unsynced.add(change);
  }

  void sync() {
    unsynced.forEach(durable::apply);
    unsynced.clear();
  }

  /// Shows readers what is durable. After a failed sync, the real store drops the cached pages.
  void forgetUnsynced() {
    unsynced.clear();
    live = new Image();
    live.apply(new Change(0, durable.contents()));
  }

  /// Another file that holds, durably, what is durable here.
  MemoryFile durableCopy() {
    MemoryFile copy = new MemoryFile();
    copy.write(0, durable.contents());
    copy.sync();
    return copy;
  }

  @Override
  public void crash(Survival survival) {
    lockHolder = null;
    switch (survival) {
      case Survival.Nothing() -> unsynced.clear();
      case Survival.Everything() -> {
        return;
      }
      case Survival.FirstBytes(long bytes) -> keepFirst(bytes);
      case Survival.Sectors(RandomGenerator random) ->
          unsynced.forEach(change -> keepSectors(change, random));
    }
    forgetUnsynced();
  }

  private void keepFirst(long bytes) {
    long left = bytes;
    for (Change change : unsynced) {
      if (change.bytes() == null) {
        durable.apply(change);
      } else if (left > 0) {
        int kept = (int) Math.min(left, change.bytes().length);
        durable.apply(new Change(change.position(), Arrays.copyOf(change.bytes(), kept)));
        left -= kept;
      }
    }
  }

  private void keepSectors(Change change, RandomGenerator random) {
    if (change.bytes() == null) {
      durable.apply(change);
      return;
    }
    int start = (int) change.position();
    int end = start + change.bytes().length;
    for (int from = start; from < end; ) {
      int to = Math.min(end, (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
      if (random.nextBoolean()) {
        byte[] piece = Arrays.copyOfRange(change.bytes(), from - start, to - start);
        durable.apply(new Change(from, piece));
      }
      from = to;
    }
  }

  /// One change of the contents. When `bytes` is null, `position` is the new size.
  private record Change(long position, byte @Nullable [] bytes) {}

  /// Bytes that read as zeros until they are written.
  private static final class Image {
    private byte[] bytes = new byte[0];
    private int size;

    void apply(Change change) {
      int position = (int) change.position();
      if (change.bytes() == null) {
        resize(position);
      } else {
        resize(Math.max(size, position + change.bytes().length));
        System.arraycopy(change.bytes(), 0, bytes, position, change.bytes().length);
      }
    }

    private void resize(int newSize) {
      if (newSize > bytes.length) {
        bytes = Arrays.copyOf(bytes, Math.max(newSize, 2 * bytes.length));
      }
      if (newSize < size) {
        Arrays.fill(bytes, newSize, size, (byte) 0);
      }
      size = newSize;
    }

    byte[] contents() {
      return Arrays.copyOf(bytes, size);
    }
  }
}

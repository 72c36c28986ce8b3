package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// An external sort: takes the versions of each key in revision order, and returns them by key. It
/// holds one run in memory, and a key and a 4 KiB buffer for each run on disk.
final class VersionSorter implements Closeable {
  static final long RUN_BYTES = 16 << 20;

  private static final int ENTRY_OVERHEAD_BYTES = 160;
  private static final int BUFFER_BYTES = 4 << 10;

  /// The next key of a run. Its value is still in the file.
  private record Head(ByteString key, int run) {}

  private final Path folder;
  private final long maxRunBytes;
  private final List<KeyValue> run = new ArrayList<>();
  private final List<DataInputStream> files = new ArrayList<>();
  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(
          Comparator.comparing(Head::key, KeyCursor.ORDER).thenComparingInt(Head::run));
  private long runBytes;

  VersionSorter(Path folder, long maxRunBytes) {
    this.folder = folder;
    this.maxRunBytes = maxRunBytes;
  }

  /// @throws UncheckedIOException if a run cannot be written
  void add(KeyValue version) {
    run.add(version);
    runBytes += version.key().size() + version.value().size() + ENTRY_OVERHEAD_BYTES;
    if (runBytes >= maxRunBytes) {
      try {
        spill();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// Returns the key of the next version, or null at the end. Nothing may be added afterwards.
  @Nullable ByteString peekKey() throws IOException {
    if (!run.isEmpty()) {
      spill();
    }
    return heads.isEmpty() ? null : heads.element().key;
  }

  /// Skips all lower keys, and returns the next version of `key`, or null if it has no more.
  @Nullable KeyValue next(ByteString key) throws IOException {
    for (ByteString first = peekKey();
        first != null && KeyCursor.ORDER.compare(first, key) <= 0;
        first = peekKey()) {
      int number = heads.remove().run;
      KeyValue version = PlanFile.readState(files.get(number), first);
      advance(number);
      if (first.equals(key)) {
        return version;
      }
    }
    return null;
  }

  private void spill() throws IOException {
    run.sort(Comparator.comparing(KeyValue::key, KeyCursor.ORDER));
    Path file = Files.createTempFile(folder, "run", "");
    try (DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
      for (KeyValue version : run) {
        out.writeBoolean(true);
        PlanFile.writeBytes(out, version.key());
        PlanFile.writeState(out, version);
      }
      out.writeBoolean(false);
    }
    run.clear();
    runBytes = 0;
    files.add(
        new DataInputStream(
            new BufferedInputStream(
                Files.newInputStream(file, StandardOpenOption.DELETE_ON_CLOSE), BUFFER_BYTES)));
    advance(files.size() - 1);
  }

  private void advance(int number) throws IOException {
    if (files.get(number).readBoolean()) {
      heads.add(new Head(PlanFile.readBytes(files.get(number)), number));
    }
  }

  @Override
  public void close() throws IOException {
    for (DataInputStream file : files) {
      file.close();
    }
  }
}

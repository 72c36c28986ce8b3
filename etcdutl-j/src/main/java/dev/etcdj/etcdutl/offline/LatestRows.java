package dev.etcdj.etcdutl.offline;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An external sort: takes the rows of a history in revision order, and returns the last row of
/// each key in key order. It holds one run in memory, and a 4 KiB buffer for each run on disk.
final class LatestRows implements Closeable {
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final int ENTRY_OVERHEAD_BYTES = 112;
  private static final int BUFFER_BYTES = 4 << 10;

  private record Head(ByteString key, ByteString row, CodedInputStream rest) {}

  private final Path folder;
  private final long maxRunBytes;
  private final Map<ByteString, ByteString> run = new TreeMap<>(KEY_ORDER);
  private final List<InputStream> files = new ArrayList<>();
  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(
          Comparator.comparing(Head::key, KEY_ORDER).thenComparing(Head::row, KEY_ORDER));
  private long runBytes;

  /// @param folder for the runs; the caller deletes it
  LatestRows(Path folder, long maxRunBytes) {
    this.folder = folder;
    this.maxRunBytes = maxRunBytes;
  }

  /// @param row its key in the bucket, which sorts by revision
  void add(ByteString key, ByteString row) throws IOException {
    if (run.put(key, row) == null) {
      runBytes += key.size() + ENTRY_OVERHEAD_BYTES;
    }
    if (runBytes >= maxRunBytes) {
      spill();
    }
  }

  /// Returns null after the last key. No row may be added after the first call.
  @Nullable ByteString next() throws IOException {
    if (!run.isEmpty()) {
      spill();
    }
    Head last = null;
    while (!heads.isEmpty() && (last == null || heads.element().key.equals(last.key))) {
      last = heads.remove();
      advance(last.rest);
    }
    return last == null ? null : last.row;
  }

  private void spill() throws IOException {
    Path file = Files.createTempFile(folder, "run", "");
    try (OutputStream out = Files.newOutputStream(file)) {
      CodedOutputStream coded = CodedOutputStream.newInstance(out, BUFFER_BYTES);
      for (Map.Entry<ByteString, ByteString> entry : run.entrySet()) {
        coded.writeBytesNoTag(entry.getKey());
        coded.writeBytesNoTag(entry.getValue());
      }
      coded.flush();
    }
    run.clear();
    runBytes = 0;
    files.add(Files.newInputStream(file));
    advance(CodedInputStream.newInstance(files.getLast(), BUFFER_BYTES));
  }

  private void advance(CodedInputStream in) throws IOException {
    if (!in.isAtEnd()) {
      heads.add(new Head(in.readBytes(), in.readBytes(), in));
    }
  }

  @Override
  public void close() throws IOException {
    for (InputStream file : files) {
      file.close();
    }
  }
}

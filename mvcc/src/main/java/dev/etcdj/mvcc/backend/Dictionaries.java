package dev.etcdj.mvcc.backend;

import com.github.luben.zstd.ZstdDictDecompress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/// The zstd dictionaries of one store, numbered from 1. The committer adds them and any thread
/// reads them. None is changed or removed; a defragmentation starts again with none.
final class Dictionaries {
  /// With this many, a store keeps using the last one.
  static final int MAX_COUNT = 64;

  /// The number that stands for no dictionary.
  static final int NONE = 0;

  private record Loaded(byte[] bytes, ZstdDictDecompress digested) {}

  private final List<Loaded> all = new CopyOnWriteArrayList<>();

  void add(byte[] dictionary) {
    all.add(new Loaded(dictionary, new ZstdDictDecompress(dictionary)));
  }

  /// Also the number of the newest one.
  int count() {
    return all.size();
  }

  byte[] bytes(int number) {
    return all.get(number - 1).bytes();
  }

  List<byte[]> list() {
    return all.stream().map(Loaded::bytes).toList();
  }

  /// @throws IllegalArgumentException when there is no such dictionary
  @Nullable ZstdDictDecompress forReading(int number) {
    if (number > all.size()) {
      throw new IllegalArgumentException("found no dictionary " + number);
    }
    return number == NONE ? null : all.get(number - 1).digested();
  }

  /// Frees the native memory. Nobody may be reading.
  void close() {
    all.forEach(loaded -> loaded.digested().close());
  }
}

package dev.etcdj.mvcc.backend;

import com.github.luben.zstd.ZstdDictCompress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/// Trains dictionaries on samples of the values that a store writes. Owned by the committer.
///
/// Samples are spread evenly over an interval of compressible bytes. At its end a dictionary is
/// trained on most of them, and it is added if it makes the others a tenth smaller than the current
/// one does. Each interval is twice as long as the one before, so that a store follows a change of
/// its contents and spends ever less time on training.
final class DictionaryTrainer {
  /// The heap that the samples take, and the first interval.
  private static final int SAMPLES_BYTES = 2 << 20;

  private static final int MAX_SAMPLE_BYTES = 16 << 10;
  private static final long MAX_INTERVAL_BYTES = 4L << 30;

  /// The samples are this many times as large as the dictionary.
  private static final int SAMPLES_PER_DICTIONARY = 20;

  /// One in this many samples is kept out of the training, to test its result.
  private static final int TEST_EVERY = 7;

  /// A store that is opened with a dictionary waits this many times as long for the next one.
  private static final int REOPENED_INTERVALS = 32;

  private final Dictionaries dictionaries;

  private final List<byte[]> samples = new ArrayList<>();

  /// The results of [#adopt], by the identity of its argument.
  @SuppressWarnings("ArrayAsKeyOfSetOrMap")
  private final Map<byte[], Integer> adopted = new WeakHashMap<>();

  private long intervalBytes;
  private long seenBytes;
  private long sampledBytes;

  /// The newest dictionary, prepared for compression when it is first needed.
  private @Nullable ZstdDictCompress current;

  DictionaryTrainer(Dictionaries dictionaries) {
    this.dictionaries = dictionaries;

    this.intervalBytes =
        (long) SAMPLES_BYTES * (dictionaries.count() == 0 ? 1 : REOPENED_INTERVALS);
  }

  /// The dictionary with the number [Dictionaries#count], or null without one.
  @Nullable ZstdDictCompress current() {
    if (current == null && dictionaries.count() > 0) {
      current = new ZstdDictCompress(dictionaries.bytes(dictionaries.count()), ZstdLibrary.LEVEL);
    }
    return current;
  }

  /// Returns the number of another store's dictionary in this store, and adds it if necessary. It
  /// returns -1 rather than take one of the last half of the numbers, which training needs.
  int adopt(byte[] dictionary) {
    int known = adopted.getOrDefault(dictionary, 0);
    for (int number = dictionaries.count(); known == 0 && number > 0; number--) {
      known = Arrays.equals(dictionaries.bytes(number), dictionary) ? number : 0;
    }
    if (known == 0 && dictionaries.count() >= Dictionaries.MAX_COUNT / 2) {
      known = -1;
    } else if (known == 0) {
      close();
      dictionaries.add(dictionary);
      known = dictionaries.count();
    }
    adopted.put(dictionary, known);
    return known;
  }

  /// Takes note of bytes that could be compressed, and trains when the interval ends with them.
  void offer(byte[] value, int offset, int length) {
    if (dictionaries.count() >= Dictionaries.MAX_COUNT) {
      return;
    }
    // A dictionary helps only with the beginning of a large value.
    int counted = Math.min(length, MAX_SAMPLE_BYTES);
    if (sampledBytes * (intervalBytes / SAMPLES_BYTES) <= seenBytes) {
      samples.add(Arrays.copyOfRange(value, offset, offset + counted));
      sampledBytes += counted;
    }
    seenBytes += counted;
    if (seenBytes >= intervalBytes) {
      train();
      samples.clear();
      seenBytes = 0;
      sampledBytes = 0;
      intervalBytes = Math.min(2 * intervalBytes, MAX_INTERVAL_BYTES);
    }
  }

  private void train() {
    List<byte[]> training = new ArrayList<>();
    List<byte[]> tests = new ArrayList<>();
    for (int i = 0; i < samples.size(); i++) {
      (i % TEST_EVERY == 0 ? tests : training).add(samples.get(i));
    }
    byte[] trained = ZstdLibrary.train(training, SAMPLES_BYTES / SAMPLES_PER_DICTIONARY);
    if (trained == null) {
      return;
    }
    ZstdDictCompress candidate = new ZstdDictCompress(trained, ZstdLibrary.LEVEL);
    long before = compressedBytes(current(), tests);
    if (compressedBytes(candidate, tests) < before - before / 10) {
      close();
      dictionaries.add(trained);
      current = candidate;
    } else {
      candidate.close();
    }
  }

  private static long compressedBytes(@Nullable ZstdDictCompress dictionary, List<byte[]> values) {
    byte[] scratch = new byte[ZstdLibrary.bound(MAX_SAMPLE_BYTES)];
    long bytes = 0;
    for (byte[] value : values) {
      bytes += ZstdLibrary.compress(dictionary, value, 0, value.length, scratch, 0);
    }
    return bytes;
  }

  /// Frees the native memory.
  void close() {
    if (current != null) {
      current.close();
      current = null;
    }
  }
}

package dev.etcdj.mvcc.backend;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdDictCompress;
import com.github.luben.zstd.ZstdDictDecompress;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import dev.etcdj.proto.check.StorageException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/// Loads zstd's native code and makes the calls into it. Any thread.
///
/// A context holds native memory and is slow to create, so idle ones are kept for the whole
/// process. A call that finds none creates one, and closes it if the pool is full afterwards.
public final class ZstdLibrary {
  /// Chosen by the measurements of ADR 26.
  static final int LEVEL = 3;

  private static final BlockingQueue<ZstdCompressCtx> COMPRESSORS = new ArrayBlockingQueue<>(4);
  private static final BlockingQueue<ZstdDecompressCtx> DECOMPRESSORS =
      new ArrayBlockingQueue<>(16);

  private ZstdLibrary() {}

  /// Loads the code from `java.library.path`, or else unpacks it, loads it and removes the file.
  /// Does nothing when it is loaded already.
  ///
  /// @param store the folder to unpack to when the system's temporary folder is full, read-only or
  ///     mounted with noexec
  /// @throws StorageException naming each folder and why it cannot be used
  public static void load(Path store) {
    List<String> reasons = new ArrayList<>();
    for (Path folder : List.of(LmdbLibrary.temporaryFolder(), store)) {
      try {
        Native.load(folder.toFile());
        return;
      } catch (LinkageError unfit) {
        reasons.add(folder + " (" + String.valueOf(unfit.getMessage()).split("\n", 2)[0] + ")");
      }
    }
    throw new StorageException(
        store,
        -1,
        "cannot load the native code of zstd, point TMPDIR or the JVM's java.io.tmpdir at a folder"
            + " with some free space and without noexec: "
            + String.join(", ", reasons));
  }

  /// Does the work of [#load] before a store is known. Never fails.
  static void preload() {
    try {
      Native.load(LmdbLibrary.temporaryFolder().toFile());
    } catch (LinkageError unfit) {
      // The store's folder is tried later, and load reports what is wrong.
    }
  }

  /// The most bytes that [#compress] writes for `length` bytes.
  static int bound(int length) {
    return length + length / 128 + 128;
  }

  /// @param to has room for [#bound] bytes from `toOffset` on
  /// @return bytes written; [Integer#MAX_VALUE] when zstd fails, so that the value is stored as it
  ///     is
  static int compress(
      @Nullable ZstdDictCompress dictionary,
      byte[] from,
      int offset,
      int length,
      byte[] to,
      int toOffset) {
    ZstdCompressCtx idle = COMPRESSORS.poll();
    ZstdCompressCtx context = idle != null ? idle : new ZstdCompressCtx();
    try {
      context.setLevel(LEVEL).setDictID(false);
      if (dictionary != null) {
        context.loadDict(dictionary);
      }
      return context.compressByteArray(to, toOffset, to.length - toOffset, from, offset, length);
    } catch (ZstdException failed) {
      return Integer.MAX_VALUE;
    } finally {
      context.reset();
      if (!COMPRESSORS.offer(context)) {
        context.close();
      }
    }
  }

  /// @throws IllegalArgumentException when the bytes do not decompress to `toLength` bytes
  static void decompress(
      @Nullable ZstdDictDecompress dictionary,
      byte[] from,
      int offset,
      int length,
      byte[] to,
      int toOffset,
      int toLength) {
    ZstdDecompressCtx idle = DECOMPRESSORS.poll();
    ZstdDecompressCtx context = idle != null ? idle : new ZstdDecompressCtx();
    try {
      if (dictionary != null) {
        context.loadDict(dictionary);
      }
      int found = context.decompressByteArray(to, toOffset, toLength, from, offset, length);
      if (found != toLength) {
        throw new IllegalArgumentException(
            "expected %d decompressed bytes, found %d".formatted(toLength, found));
      }
    } catch (ZstdException e) {
      throw new IllegalArgumentException("cannot be decompressed: " + e.getMessage(), e);
    } finally {
      context.reset();
      if (!DECOMPRESSORS.offer(context)) {
        context.close();
      }
    }
  }

  /// A dictionary of up to `maxBytes`, or null when zstd cannot make one of these samples. The
  /// buffers are native, so that the long call does not delay a garbage collection.
  static byte @Nullable [] train(List<byte[]> samples, int maxBytes) {
    int[] lengths = samples.stream().mapToInt(sample -> sample.length).toArray();
    try (Arena arena = Arena.ofConfined()) {
      ByteBuffer all =
          arena.allocate(samples.stream().mapToLong(sample -> sample.length).sum()).asByteBuffer();
      samples.forEach(all::put);
      ByteBuffer trained = arena.allocate(maxBytes).asByteBuffer();
      long length = Zstd.trainFromBufferDirect(all.flip(), lengths, trained, false, LEVEL);
      if (Zstd.isError(length)) {
        return null;
      }
      byte[] dictionary = new byte[(int) length];
      trained.get(0, dictionary);
      return dictionary;
    } catch (ZstdException tooFewSamples) {
      return null;
    }
  }
}

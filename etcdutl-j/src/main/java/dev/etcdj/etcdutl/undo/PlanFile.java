package dev.etcdj.etcdutl.undo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/// The changes of one undo, in key order. The file has both states of each key, so the undo can be
/// resumed or reverted after the cluster has compacted its history.
///
/// ```
/// file   = gzip("etcd-j undo 1\n", cluster ID: i64, prefix: bytes, (1: u8, change)*, 0: u8)
/// change = key: bytes, before: state, after: state
/// state  = create revision: i64, mod revision: i64, version: i64, value: bytes, lease: i64
/// bytes  = length: i32, contents
/// ```
final class PlanFile {
  private static final byte[] MAGIC = "etcd-j undo 1\n".getBytes(UTF_8);
  private static final int BUFFER_BYTES = 64 << 10;

  private PlanFile() {}

  static void writeState(DataOutputStream out, KeyValue state) throws IOException {
    out.writeLong(state.createRevision());
    out.writeLong(state.modRevision());
    out.writeLong(state.version());
    writeBytes(out, state.value());
    out.writeLong(state.lease());
  }

  static void writeBytes(DataOutputStream out, ByteString bytes) throws IOException {
    out.writeInt(bytes.size());
    bytes.writeTo(out);
  }

  static KeyValue readState(DataInputStream in, ByteString key) throws IOException {
    return new KeyValue(
        key, in.readLong(), in.readLong(), in.readLong(), readBytes(in), in.readLong());
  }

  static ByteString readBytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    byte[] bytes = in.readNBytes(Math.max(0, length));
    if (bytes.length != length) {
      throw new EOFException();
    }
    return ByteString.copyFrom(bytes);
  }

  /// Writes a new file. It cannot be read before [#finish].
  static final class Output implements Closeable {
    private final DataOutputStream out;

    Output(Path file, long clusterId, ByteString prefix) throws IOException {
      out =
          new DataOutputStream(
              new BufferedOutputStream(
                  new GZIPOutputStream(Files.newOutputStream(file), BUFFER_BYTES), BUFFER_BYTES));
      out.write(MAGIC);
      out.writeLong(clusterId);
      writeBytes(out, prefix);
    }

    void add(KeyChange change) throws IOException {
      out.writeBoolean(true);
      writeBytes(out, change.key());
      writeState(out, change.before());
      writeState(out, change.after());
    }

    void finish() throws IOException {
      out.writeBoolean(false);
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }

  /// Reads a file. The checksum is verified after the last change.
  static final class Input implements Closeable {
    final long clusterId;
    final ByteString prefix;
    private final Path file;
    private final DataInputStream in;

    Input(Path file) throws IOException {
      this.file = file;
      InputStream raw = new FileInputStream(file.toFile());
      try {
        in =
            new DataInputStream(
                new BufferedInputStream(new GZIPInputStream(raw, BUFFER_BYTES), BUFFER_BYTES));
        if (!Arrays.equals(MAGIC, in.readNBytes(MAGIC.length))) {
          throw new IOException("it does not have format 1");
        }
        clusterId = in.readLong();
        prefix = readBytes(in);
      } catch (IOException e) {
        raw.close();
        throw unreadable(file, e);
      }
    }

    /// Returns null after the last change.
    @Nullable KeyChange next() throws IOException {
      try {
        if (in.readBoolean()) {
          ByteString key = readBytes(in);
          return new KeyChange(readState(in, key), readState(in, key));
        }
        if (in.read() >= 0) {
          throw new IOException("data follows the last change");
        }
        return null;
      } catch (IOException e) {
        throw unreadable(file, e);
      }
    }

    private static IOException unreadable(Path file, IOException cause) {
      String why = cause instanceof EOFException ? "it ends too early" : cause.getMessage();
      return new IOException(file + " is not an intact plan of `undo`: " + why, cause);
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}

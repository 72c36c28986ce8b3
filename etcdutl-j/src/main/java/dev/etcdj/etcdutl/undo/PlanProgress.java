package dev.etcdj.etcdutl.undo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.etcdj.server.backup.store.DirectoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Which keys of a plan may have been written. It is the file `PLAN.progress`, with one line:
///
/// ```
/// etcd-j undo progress 1 <revision> <last key, in hexadecimal>
/// ```
///
/// @param revision of the cluster before the first write
/// @param lastKey no request for a later key has been sent; empty if none has been sent at all
record PlanProgress(long revision, ByteString lastKey) {
  private static final String MAGIC = "etcd-j undo progress 1 ";
  private static final Pattern LINE = Pattern.compile(MAGIC + "(\\d{1,18}) (\\p{XDigit}+)\n");

  static PlanProgress of(Path plan) throws IOException {
    Path file = file(plan);
    if (Files.notExists(file)) {
      return new PlanProgress(Long.MAX_VALUE, ByteString.EMPTY);
    }
    Matcher line = LINE.matcher(new String(Files.readAllBytes(file), UTF_8));
    if (!line.matches() || line.group(2).length() % 2 != 0) {
      throw new IOException(file + " is damaged, or does not have format 1");
    }
    return new PlanProgress(Long.parseLong(line.group(1)), ByteString.fromHex(line.group(2)));
  }

  /// Whether nothing was recorded, as for a plan of release 0.3.0.
  boolean isEmpty() {
    return lastKey.isEmpty();
  }

  boolean mayHaveSent(ByteString key) {
    return KeyCursor.ORDER.compare(key, lastKey) <= 0;
  }

  /// Adds this to what the earlier runs of the plan have recorded. It is durable on return.
  void addTo(Path plan) throws IOException {
    PlanProgress earlier = of(plan);
    if (!earlier.mayHaveSent(lastKey)) {
      String line =
          MAGIC
              + Math.min(revision, earlier.revision)
              + " "
              + HexFormat.of().formatHex(lastKey.toByteArray())
              + "\n";
      Path file = file(plan);
      new DirectoryStore(Objects.requireNonNull(file.getParent()))
          .put(file.getFileName().toString(), line.getBytes(UTF_8));
    }
  }

  private static Path file(Path plan) {
    return Path.of(plan + ".progress").toAbsolutePath();
  }
}

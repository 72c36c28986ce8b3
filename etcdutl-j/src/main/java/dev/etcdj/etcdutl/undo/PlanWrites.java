package dev.etcdj.etcdutl.undo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The revision at which each key of a plan was written, so that a revert can tell the plan's
/// write from a later one with the same value. It is the file `PLAN.written`:
///
/// ```
/// etcd-j undo written 1
/// <revision> <key, in hexadecimal>;
/// ```
///
/// Each batch is appended after its responses, behind an empty line and without a sync. A reader
/// skips a torn line, and must expect keys without a record.
final class PlanWrites {
  /// The revision of a key whose guard has failed.
  static final long NOT_WRITTEN = 0;

  private static final String MAGIC = "etcd-j undo written 1";
  private static final Pattern LINE = Pattern.compile("(\\d{1,18}) (\\p{XDigit}+);");

  private final StringBuilder lines = new StringBuilder();

  void add(ByteString key, long revision) {
    lines.append(revision).append(' ');
    HexFormat.of().formatHex(lines, key.toByteArray()).append(";\n");
  }

  void appendTo(Path plan) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            file(plan),
            Set.of(CREATE, APPEND, NOFOLLOW_LINKS),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      String text = (file.size() == 0 ? MAGIC : "") + "\n" + lines;
      Channels.newOutputStream(file).write(text.getBytes(ISO_8859_1));
    }
  }

  /// Passes each record on as a key with a mod revision. A file of another format has none.
  static void read(Path plan, Consumer<KeyValue> writes) throws IOException {
    if (Files.notExists(file(plan))) {
      return;
    }
    try (BufferedReader in = Files.newBufferedReader(file(plan), ISO_8859_1)) {
      if (!MAGIC.equals(in.readLine())) {
        return;
      }
      for (String text = in.readLine(); text != null; text = in.readLine()) {
        Matcher line = LINE.matcher(text);
        if (line.matches() && line.group(2).length() % 2 == 0) {
          long revision = Long.parseLong(line.group(1));
          writes.accept(
              new KeyValue(ByteString.fromHex(line.group(2)), 0, revision, 0, ByteString.EMPTY, 0));
        }
      }
    }
  }

  private static Path file(Path plan) {
    return Path.of(plan + ".written");
  }
}

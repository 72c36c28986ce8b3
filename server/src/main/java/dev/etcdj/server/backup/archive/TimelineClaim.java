package dev.etcdj.server.backup.archive;

import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.durable.DataDir;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// What a data directory knows of its place in a backup. It is the file `member/snap/backup`, with
/// one line such as `owner 00c0ffee00c0ffee`.
public record TimelineClaim(Kind kind, long timelineId) {
  public static final TimelineClaim NONE = new TimelineClaim(Kind.NONE, 0);

  private static final String FILE = "backup";

  /// How the cluster is related to the timeline.
  public enum Kind {
    /// It has no claim to any timeline.
    NONE,
    /// It writes the timeline.
    OWNER,
    /// It was restored from the backup, and may begin the next timeline.
    SUCCESSOR
  }

  public static TimelineClaim owner(long timelineId) {
    return new TimelineClaim(Kind.OWNER, timelineId);
  }

  public static TimelineClaim successor(long timelineId) {
    return new TimelineClaim(Kind.SUCCESSOR, timelineId);
  }

  /// A file that is absent or damaged claims nothing.
  public static TimelineClaim read(DataDir dir) throws IOException {
    byte[] bytes = new DirectoryStore(dir.snap()).get(FILE, 64);
    return parse(bytes == null ? "" : new String(bytes, StandardCharsets.US_ASCII).strip());
  }

  static TimelineClaim parse(String line) {
    if (!line.matches("(owner|successor) [0-9a-f]{16}")) {
      return NONE;
    }
    long id = HexFormat.fromHexDigitsToLong(line.substring(line.indexOf(' ') + 1));
    return line.startsWith("owner") ? owner(id) : successor(id);
  }

  /// The file is durable on return.
  public void write(DataDir dir) throws IOException {
    new DirectoryStore(dir.snap()).put(FILE, (line() + "\n").getBytes(StandardCharsets.US_ASCII));
  }

  String line() {
    String id = HexFormat.of().toHexDigits(timelineId);
    return switch (kind) {
      case NONE -> "none";
      case OWNER -> "owner " + id;
      case SUCCESSOR -> "successor " + id;
    };
  }
}

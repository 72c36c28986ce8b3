package dev.etcdj.server.backup.archive;

import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.durable.DataDir;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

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
    /// The form of [#RESTORED] in the file. By itself it allows nothing.
    SUCCESSOR,
    /// It was restored in place of the timeline's cluster, and begins the next timeline.
    RESTORED
  }

  public static TimelineClaim owner(long timelineId) {
    return new TimelineClaim(Kind.OWNER, timelineId);
  }

  public static TimelineClaim restored(long timelineId) {
    return new TimelineClaim(Kind.RESTORED, timelineId);
  }

  /// Whether the cluster has written the timeline, or was restored to follow it.
  public boolean holds() {
    return kind == Kind.OWNER || kind == Kind.RESTORED;
  }

  /// The claim as the file has it.
  TimelineClaim stored() {
    return kind == Kind.RESTORED ? new TimelineClaim(Kind.SUCCESSOR, timelineId) : this;
  }

  /// A file that is absent or damaged claims nothing.
  public static TimelineClaim read(DataDir dir) throws IOException {
    byte[] bytes = new DirectoryStore(dir.snap()).get(FILE, 64);
    return parse(bytes == null ? "" : new String(bytes, StandardCharsets.US_ASCII).strip());
  }

  static TimelineClaim parse(String line) {
    if (!line.matches("(owner|successor|restored) [0-9a-f]{16}")) {
      return NONE;
    }
    long id = HexFormat.fromHexDigitsToLong(line.substring(line.indexOf(' ') + 1));
    return new TimelineClaim(Kind.valueOf(line.split(" ", 2)[0].toUpperCase(Locale.ROOT)), id);
  }

  /// The file is durable on return. Older releases read it, so only [ClaimFiles] keeps `restored`.
  public void write(DataDir dir) throws IOException {
    new DirectoryStore(dir.snap())
        .put(FILE, (stored().line() + "\n").getBytes(StandardCharsets.US_ASCII));
  }

  String line() {
    return kind == Kind.NONE
        ? "none"
        : kind.name().toLowerCase(Locale.ROOT) + " " + HexFormat.of().toHexDigits(timelineId);
  }
}

package dev.etcdj.server.durable;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.text.ShellWords;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the proof that this member was replaced or removed, so that it stays out when the source
/// of that proof is gone (ADR 37). The file `member/snap/fence` has one line:
///
/// ```
/// 1 KIND REVISION     the format, a Kind in lower case, and a decimal number
/// ```
///
/// When a replaced member's data is set aside, the same line goes to the file `fence` in the data
/// directory. It stays there until the member has data again.
@ThreadSafe
public final class Fence {
  private static final Logger LOG = LoggerFactory.getLogger(Fence.class);
  private static final Pattern LINE = Pattern.compile("1 (removed|replaced|lifted) (\\d{1,18})\n");
  private static final int MAX_BYTES = 64;

  /// What a mark says.
  public enum Kind {
    /// A member with this cluster's ID has said that the cluster removed this one.
    REMOVED,
    /// The backup records that another cluster has taken over from this one.
    REPLACED,
    /// The operator has overruled that record.
    LIFTED
  }

  /// The contents of the file.
  ///
  /// @param revision that of the take-over's record, which it names; 0 for a
  ///     removal
  public record Mark(Kind kind, long revision) {
    public static final Mark REMOVED = new Mark(Kind.REMOVED, 0);
  }

  private final FileStore files;
  private final DataDir dir;
  private final Path path;
  private final @Nullable Mark atStart;
  private final CompletableFuture<Mark> raised = new CompletableFuture<>();
  private final AtomicBoolean isSaved = new AtomicBoolean();

  private Fence(FileStore files, DataDir dir, @Nullable Mark atStart) {
    this.files = files;
    this.dir = dir;
    this.path = path(dir);
    this.atStart = atStart;
    if (startedRemoved()) {
      isSaved.set(true);
      raised.complete(Mark.REMOVED);
    }
  }

  private static Path path(DataDir dir) {
    return dir.snap().resolve("fence");
  }

  private static Path keptPath(DataDir dir) {
    return dir.root().resolve("fence");
  }

  /// Reads the mark of a member that starts with data.
  ///
  /// @param recovers the member is to continue alone, so a removal no longer concerns it
  /// @throws StartException if the member was replaced, or its mark cannot be read
  public static Fence open(FileStore files, DataDir dir, boolean recovers) throws StartException {
    Mark mark = readAtStart(files, dir, path(dir));
    if (mark != null && mark.kind() == Kind.REPLACED) {
      throw new StartException(explain(mark, dir));
    }
    if (recovers && Mark.REMOVED.equals(mark)) {
      return anew(files, dir);
    }
    deleteAtStart(files, keptPath(dir));
    return new Fence(files, dir, mark);
  }

  /// Deletes the marks that are left from other data.
  static Fence anew(FileStore files, DataDir dir) throws StartException {
    deleteAtStart(files, path(dir));
    deleteAtStart(files, keptPath(dir));
    return new Fence(files, dir, null);
  }

  /// Keeps the proof of a take-over outside the data, which the caller then sets aside. It is
  /// durable on return.
  ///
  /// @return the mark in the data; null if there is none, or if it is damaged
  public static @Nullable Mark keep(FileStore files, DataDir dir) throws IOException {
    Mark mark;
    try {
      mark = read(files, path(dir));
    } catch (UnknownMarkException _) {
      // Setting the data aside is also the cure for a damaged disk.
      return null;
    }
    if (mark != null && mark.kind() == Kind.REPLACED) {
      write(files, keptPath(dir), mark);
    }
    return mark;
  }

  /// Returns the proof that [#keep] has left for a member without data, or null.
  ///
  /// @throws StartException if it cannot be read
  public static @Nullable Mark kept(FileStore files, DataDir dir) throws StartException {
    return readAtStart(files, dir, keptPath(dir));
  }

  /// Lets a stopped member start again, and an empty one form or join any cluster.
  /// It is durable on return.
  ///
  /// @return why the member was out, or [Kind#LIFTED] if it was not
  public static Kind lift(FileStore files, DataDir dir) throws IOException {
    boolean wasKept = files.deleteDurably(keptPath(dir));
    boolean wasRemoved = files.deleteDurably(dir.removed());
    Mark mark;
    try {
      mark = read(files, path(dir));
    } catch (UnknownMarkException _) {
      var _ = files.deleteDurably(path(dir));
      return Kind.REPLACED;
    }
    if (mark == null || mark.kind() == Kind.LIFTED) {
      return wasKept ? Kind.REPLACED : wasRemoved ? Kind.REMOVED : Kind.LIFTED;
    }
    if (mark.kind() == Kind.REPLACED) {
      // The record is still in the backup, and would raise the fence again.
      write(files, path(dir), new Mark(Kind.LIFTED, mark.revision()));
    } else {
      var _ = files.deleteDurably(path(dir));
    }
    return mark.kind();
  }

  /// Records a proof, unless there is one. The next [#save] makes it durable. It does not block.
  public void raise(Mark proof) {
    raised.complete(proof);
  }

  /// Calls `listener` once: on the thread that raises the fence, or now if it is raised.
  public void onRaised(Consumer<Mark> listener) {
    var _ = raised.thenAccept(listener);
  }

  public boolean isRaised() {
    return raised.isDone();
  }

  /// Whether an earlier process has learned of this member's removal from a peer.
  public boolean startedRemoved() {
    return Mark.REMOVED.equals(atStart);
  }

  /// Whether the operator has overruled the take-over with this revision.
  public boolean isLifted(long revision) {
    return new Mark(Kind.LIFTED, revision).equals(atStart);
  }

  /// Writes a new proof. Blocks. A failure is only logged, because the member exits anyway.
  ///
  /// @return whether there was one
  public boolean save() {
    if (!raised.isDone() || isSaved.getAndSet(true)) {
      return false;
    }
    try {
      // A store in memory has no durable folder.
      files.createDirectories(dir.snap());
      files.syncDirectory(Objects.requireNonNull(dir.snap().getParent()));
      write(files, path, raised.join());
    } catch (IOException | StorageException e) {
      LOG.atError()
          .addKeyValue("path", path)
          .addKeyValue("error", e.toString())
          .log("cannot record that this member must stay out; do not start it again");
    }
    return true;
  }

  /// Tells the operator why a replaced member stays out, and what to do.
  public String explain(Mark replaced) {
    return explain(replaced, dir);
  }

  private static String explain(Mark replaced, DataDir dir) {
    return ("this member's cluster was replaced: its backup records a take-over by another one,"
            + " at revision %d. The data here may have writes that the other one lacks."
            + " Run `etcdutl-j set-aside --data-dir %s`, which keeps the data, and let this member"
            + " join the other cluster. If the take-over was a mistake, stop the other cluster and"
            + " run `%s` instead")
        .formatted(replaced.revision(), ShellWords.quote(dir.root().toString()), liftCommand(dir));
  }

  /// The command that lifts the marks in `dir`.
  public static String liftCommand(DataDir dir) {
    return "etcdutl-j unfence --data-dir " + ShellWords.quote(dir.root().toString());
  }

  private static @Nullable Mark readAtStart(FileStore files, DataDir dir, Path path)
      throws StartException {
    try {
      return read(files, path);
    } catch (IOException e) {
      throw new StartException(
          "cannot read %s, which may say that this member was replaced: %s. If it was not, run `%s`"
              .formatted(path, e.getMessage(), liftCommand(dir)),
          e);
    }
  }

  private static void deleteAtStart(FileStore files, Path path) throws StartException {
    try {
      var _ = files.deleteDurably(path);
    } catch (IOException e) {
      throw new StartException("cannot remove %s: %s".formatted(path, e), e);
    }
  }

  private static @Nullable Mark read(FileStore files, Path path) throws IOException {
    if (!files.exists(path)) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
    try (StoredFile file = files.open(path, FileStore.Access.READ)) {
      var _ = file.read(bytes, 0);
    }
    Matcher line = LINE.matcher(US_ASCII.decode(bytes.flip()));
    if (!line.matches()) {
      throw new UnknownMarkException();
    }
    return new Mark(
        Kind.valueOf(line.group(1).toUpperCase(Locale.ROOT)), Long.parseLong(line.group(2)));
  }

  private static void write(FileStore files, Path path, Mark mark) throws IOException {
    String line = "1 " + mark.kind().name().toLowerCase(Locale.ROOT) + " " + mark.revision() + "\n";
    files.replace(path, path.resolveSibling("tmp-fence"), US_ASCII.encode(line));
  }

  private static final class UnknownMarkException extends IOException {
    private static final long serialVersionUID = 1L;

    UnknownMarkException() {
      super("it is damaged, or has a newer format");
    }
  }
}

package dev.etcdj.proto.check;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The disk failed, or what lies on it is not what was written. Names the file and, where there
/// is one, the offset in bytes (-1: none).
public final class StorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Path file;
  private final long offset;
  private boolean closed;

  public StorageException(Path file, long offset, String what, @Nullable Throwable cause) {
    super(file + (offset < 0 ? "" : " at byte " + offset) + ": " + withReason(what, cause), cause);
    this.file = file;
    this.offset = offset;
  }

  /// Operators see only the message, so it includes the system's reason, such as a full disk.
  private static String withReason(String what, @Nullable Throwable cause) {
    String reason = cause instanceof IOException ? cause.getMessage() : null;
    return reason == null || what.contains(reason) ? what : what + ": " + reason;
  }

  public StorageException(Path file, long offset, String what) {
    this(file, offset, what, (Throwable) null);
  }

  public StorageException(Path file, long offset, String expected, String found) {
    this(file, offset, "expected " + expected + ", found " + found);
  }

  /// The store was used after it had been closed.
  public static StorageException closed(Path file) {
    StorageException exception = new StorageException(file, -1, "backend is closed");
    exception.closed = true;
    return exception;
  }

  /// Whether `failure` is from [#closed]. A shutdown causes it in any read that is still running.
  public static boolean isClosed(Throwable failure) {
    return failure instanceof StorageException exception && exception.closed;
  }

  /// The file concerned.
  public Path file() {
    return file;
  }

  /// Offset in bytes, or -1.
  public long offset() {
    return offset;
  }
}

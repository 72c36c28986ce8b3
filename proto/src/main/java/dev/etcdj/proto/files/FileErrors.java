package dev.etcdj.proto.files;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/// Words the errors of files. The JDK omits the system's reason for the most common errors, and in
/// a container the user is often not the one that the operator expects.
public final class FileErrors {
  /// The system's reasons, for errors that carry them only as text.
  private static final Pattern REASON =
      Pattern.compile(
          "(?i)permission denied|not permitted|read-only file system|no such file|file exists"
              + "|(is|not) a directory|directory not empty|no space left|disk quota exceeded"
              + "|input/output error|too many (open files|levels)|file (name too long|too large)");

  private static final String RUNNING_AS = "running as user ";

  private FileErrors() {}

  /// Returns the message of `failure`. If a file is the cause, it has the path and the system's
  /// reason, and the user.
  public static String describe(Throwable failure) {
    String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    Throwable root = Throwables.getRootCause(failure);
    if (root instanceof FileSystemException cause
        && !text.toLowerCase(Locale.ROOT).contains(reason(cause))) {
      String path = Objects.requireNonNullElse(cause.getFile(), "");
      text += (text.endsWith(path) ? "" : ": " + path) + ": " + reason(cause);
    }
    boolean isAboutFile =
        root instanceof FileSystemException
            || (REASON.matcher(text).find() && !text.contains("etcdserver: "));
    return isAboutFile && !text.contains(RUNNING_AS) ? withUser(text) : text;
  }

  /// Go's message for a file that cannot be read, such as `open FILE: permission denied`.
  public static String unreadable(Object file, IOException failure) {
    return (failure instanceof FileSystemException ? "open " : "read ")
        + file
        + ": "
        + reason(failure);
  }

  /// Adds this process's user to an error that has the path and the reason.
  public static String withUser(String error) {
    return error + " (" + RUNNING_AS + user() + ")";
  }

  /// Adds the path and this process's user to an error that has only the reason.
  public static String withUser(String error, String path) {
    return error + " (file " + path + ", " + RUNNING_AS + user() + ")";
  }

  /// The system's reason in Go's words, without the path.
  public static String reason(IOException failure) {
    return switch (failure) {
      case AccessDeniedException ignored -> "permission denied";
      case NoSuchFileException ignored -> "no such file or directory";
      case NotDirectoryException ignored -> "not a directory";
      case FileAlreadyExistsException ignored -> "file exists";
      case DirectoryNotEmptyException ignored -> "directory not empty";
      case FileSystemException other ->
          Objects.requireNonNullElse(other.getReason(), "").toLowerCase(Locale.ROOT);
      default -> String.valueOf(failure.getMessage());
    };
  }

  /// The number is what `chown` needs outside a container.
  private static Object user() {
    try {
      return Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException ignored) {
      return System.getProperty("user.name", "?");
    }
  }
}

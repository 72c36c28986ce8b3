package dev.etcdj.server.durable;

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

/// Completes the error with which a program exits. The JDK omits the system's reason for the most
/// common errors, and in a container the user is often not the one that the operator expects.
public final class FileErrors {
  /// The system's reasons, for errors that carry them only as text.
  private static final Pattern REASON =
      Pattern.compile(
          "(?i)permission denied|not permitted|read-only file system|no such file|file exists"
              + "|(is|not) a directory|directory not empty|no space left|disk quota exceeded"
              + "|input/output error|too many (open files|levels)|file (name too long|too large)");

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
    return isAboutFile && !text.contains("running as user ")
        ? text + " (running as user " + user() + ")"
        : text;
  }

  private static String reason(FileSystemException failure) {
    return switch (failure) {
      case AccessDeniedException _ -> "permission denied";
      case NoSuchFileException _ -> "no such file or directory";
      case NotDirectoryException _ -> "not a directory";
      case FileAlreadyExistsException _ -> "file exists";
      case DirectoryNotEmptyException _ -> "directory not empty";
      default -> Objects.requireNonNullElse(failure.getReason(), "").toLowerCase(Locale.ROOT);
    };
  }

  /// The number is what `chown` needs outside a container.
  private static Object user() {
    try {
      return Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException _) {
      return System.getProperty("user.name", "?");
    }
  }
}

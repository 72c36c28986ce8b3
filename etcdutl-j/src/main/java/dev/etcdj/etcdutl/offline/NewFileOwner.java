package dev.etcdj.etcdutl.offline;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.etcdj.server.durable.DataDir;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Gives the files that root makes in a member's directory to that member's user. They are private
/// to their owner, so the member could not start on them otherwise.
///
/// Create it before a command, and close it afterwards. That user can change the directory
/// meanwhile, so the walk follows no link, and opens each entry relative to its open parent.
public final class NewFileOwner implements AutoCloseable {
  private static final String ROOT = "root";

  private final Path directory;

  /// Has the member's user and group; null if there is nothing to do.
  private final @Nullable PosixFileAttributes member;

  /// The keys of the files that root had before the command.
  private final Set<Object> earlier = new HashSet<>();

  private interface Visitor {
    void visit(Object fileKey, PosixFileAttributeView file) throws IOException;
  }

  /// @param directory a data directory or a WAL directory, which need not exist; empty for none
  public NewFileOwner(String directory) {
    this.directory = Path.of(directory);
    boolean isRoot = ROOT.equals(System.getProperty("user.name"));
    this.member = isRoot && !directory.isEmpty() ? findMember() : null;
  }

  private @Nullable PosixFileAttributes findMember() {
    // The data directory itself may be a mount point that root owns.
    Path snap = new DataDir(directory).snap();
    try {
      PosixFileAttributes found =
          Files.readAttributes(Files.exists(snap) ? snap : directory, PosixFileAttributes.class);
      if (found.owner().getName().equals(ROOT)) {
        return null;
      }
      visitFilesOfRoot((fileKey, _) -> earlier.add(fileKey));
      return found;
    } catch (IOException _) {
      // The command makes the directory, or says what is wrong with it.
      return null;
    }
  }

  /// A failure is only logged, because the command has done its work.
  @Override
  public void close() {
    PosixFileAttributes wanted = member;
    if (wanted == null) {
      return;
    }
    try {
      visitFilesOfRoot(
          (fileKey, file) -> {
            if (!earlier.contains(fileKey)) {
              file.setGroup(wanted.group());
              file.setOwner(wanted.owner());
            }
          });
    } catch (IOException e) {
      LoggerFactory.getLogger(NewFileOwner.class)
          .atWarn()
          .addKeyValue("path", directory)
          .addKeyValue("owner", wanted.owner())
          .addKeyValue("error", e.toString())
          .log("cannot give the new files to the member's user; use chown before it starts");
    }
  }

  private void visitFilesOfRoot(Visitor visitor) throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      if (!(entries instanceof SecureDirectoryStream<Path> secure)) {
        throw new FileSystemException(directory.toString(), null, "cannot be walked safely");
      }
      walk(secure, visitor);
    }
  }

  /// Visits a folder after its contents, so that the member can open it only when they are ready.
  private static void walk(SecureDirectoryStream<Path> folder, Visitor visitor) throws IOException {
    for (Path entry : folder) {
      Path name = entry.getFileName();
      PosixFileAttributeView file =
          folder.getFileAttributeView(name, PosixFileAttributeView.class, NOFOLLOW_LINKS);
      try {
        PosixFileAttributes found = file.readAttributes();
        if (found.isDirectory()) {
          try (SecureDirectoryStream<Path> inner =
              folder.newDirectoryStream(name, NOFOLLOW_LINKS)) {
            walk(inner, visitor);
          }
        }
        if ((found.isDirectory() || found.isRegularFile())
            && found.owner().getName().equals(ROOT)) {
          visitor.visit(found.fileKey(), file);
        }
      } catch (NoSuchFileException _) {
        // A running member has deleted it.
      }
    }
  }
}

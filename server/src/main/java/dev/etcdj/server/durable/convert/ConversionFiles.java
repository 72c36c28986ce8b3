package dev.etcdj.server.durable.convert;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The file operations that both directions of a conversion use.
final class ConversionFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ConversionFiles.class);

  /// Both programs delete files with this prefix when they start. etcd 3.6 would refuse to start
  /// with a directory whose name begins with `db.tmp`.
  static final String TEMPORARY = "tmp-convert";

  private ConversionFiles() {}

  static void requireSpace(Path folder, long bytes) throws StartException {
    FullDisk full = FullDisk.look(new RealFileStore(), folder, bytes);
    if (full != null) {
      throw new StartException(full + " for the conversion");
    }
  }

  /// Gives `file` the owner and group of `model`, so that a member can still open its files after
  /// root has converted them.
  static void copyOwner(Path model, Path file) throws IOException {
    PosixFileAttributes wanted = Files.readAttributes(model, PosixFileAttributes.class);
    PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    if (view.readAttributes().owner().equals(wanted.owner())) {
      return;
    }
    try {
      view.setOwner(wanted.owner());
      view.setGroup(wanted.group());
    } catch (FileSystemException notPermitted) {
      LOG.atWarn()
          .addKeyValue("path", file)
          .addKeyValue("owner", wanted.owner())
          .log("cannot give a new file the owner of the store");
    }
  }

  /// Deletes the copy that a conversion has made. The store that it was made from is still there.
  static void removeTemporary(DataDir dir) {
    removeUnused(dir, TEMPORARY + "{,.db,.meta}");
  }

  /// Clears away etcd's `.snap` files once its store is converted, because a later etcd would read
  /// them beside a WAL that has moved on. One that may hold more than the store does is renamed.
  static void retireSnapFiles(DataDir dir) {
    String name = "[0-9a-f]".repeat(16);
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(dir.snap(), name + "-" + name + ".snap")) {
      for (Path file : files) {
        if (isRedundant(file)) {
          Files.delete(file);
        } else {
          Path kept = Files.move(file, file.resolveSibling(file.getFileName() + ".kept"));
          LOG.atWarn()
              .addKeyValue("path", kept)
              .log("renamed a snapshot file of etcd that is damaged or has data of the v2 API");
        }
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("cannot clear away a snapshot file");
    }
  }

  private static boolean isRedundant(Path snapFile) {
    try {
      byte[] v2Store = SnapFile.read(snapFile);
      return v2Store.length == 0 || V2Membership.hasOnlyMembership(v2Store);
    } catch (StorageException damaged) {
      return false;
    }
  }

  /// Deletes files beside the store that neither program needs, so a failure is only logged.
  static void removeUnused(DataDir dir, String glob) {
    try (DirectoryStream<Path> unused = Files.newDirectoryStream(dir.snap(), glob)) {
      for (Path path : unused) {
        Folders.delete(new RealFileStore(), path);
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("cannot delete an unused file");
    }
  }

  /// The text of a failure. A [FileSystemException] may have only a path as its message.
  static String reason(Exception failure) {
    return failure instanceof FileSystemException || failure.getMessage() == null
        ? failure.toString()
        : failure.getMessage();
  }
}

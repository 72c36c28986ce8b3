package dev.etcdj.etcdutl.offline;

import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.server.durable.Folders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/// A private folder for the files of one run. They hold values, so a signal deletes them too.
public final class ScratchFolder implements AutoCloseable {
  private final Path parent;
  private final Path folder;

  ScratchFolder(Path parent, String prefix) throws IOException {
    this.parent = parent.toAbsolutePath();
    this.folder = Files.createTempDirectory(this.parent, prefix);
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "scratch-cleanup"));
  }

  /// Makes the folder of `undo` in the directory of its `--scratch-dir`.
  public static ScratchFolder ofUndo(Path parent) throws IOException {
    if (!Files.isDirectory(parent) || !Files.isWritable(parent)) {
      throw new IOException(parent + " is not a writable directory: name one with --scratch-dir");
    }
    return new ScratchFolder(parent, "etcd-j-undo-");
  }

  public Path path() {
    return folder;
  }

  /// Moves the plan out of the folder, and returns its new path. It is durable on return.
  public Path keep(Path plan) throws IOException {
    Files.setPosixFilePermissions(plan, PosixFilePermissions.fromString("rw-------"));
    DurableFiles.sync(plan);
    Path kept = Files.move(plan, parent.resolve(folder.getFileName() + ".plan"));
    DurableFiles.syncDirectory(parent);
    return kept;
  }

  @Override
  public synchronized void close() {
    try {
      Folders.delete(folder);
    } catch (UncheckedIOException _) {
      // After a signal, the main thread may have added a file meanwhile.
      Folders.delete(folder);
    }
  }
}

package dev.etcdj.server.observability.logging;

import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import dev.etcdj.server.config.LogConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A file of lines that rotates as the process's log does, and reports every failed write. It may
/// also be a pipe or a device, which is not rotated. Each method may block. One thread at a time.
public final class RotatingFile implements AutoCloseable {
  private final Path path;
  private final ContextBase compression = new ContextBase();
  private final FileRotation<Object> rotation;
  private final long maxBytes;
  private @Nullable OutputStream out;

  /// Identifies the open file, so that a file which another program moved away is noticed.
  private @Nullable Object openKey;

  /// Whether a failed write may have left half a line.
  private boolean torn;

  /// Opens nothing.
  public RotatingFile(Path path, LogConfig.Rotation settings, InstantSource clock) {
    this.path = path;
    this.maxBytes = (long) settings.maxMegabytes() << 20;
    this.rotation = new FileRotation<>(path, settings, clock);
    rotation.setContext(compression);
  }

  /// Checks that `path` can be written. It opens nothing, since a pipe without a reader would
  /// block.
  ///
  /// @throws IOException with the reason
  public static void requireWritable(Path path) throws IOException {
    Path folder = path.toAbsolutePath().resolveSibling("");
    if (Files.isDirectory(path)) {
      throw new IOException(path + " is a directory");
    } else if (!Files.isDirectory(folder)) {
      throw new IOException("the directory " + folder + " does not exist");
    } else if (!Files.isWritable(Files.exists(path) ? path : folder)) {
      throw new IOException("permission to write " + path + " is denied");
    }
  }

  /// Appends whole lines, to a new file if the present one is full or gone. Only its owner can read
  /// a new file. After a failure the next call opens the file again.
  public void append(byte[] lines) throws IOException {
    if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) && Files.size(path) >= maxBytes) {
      rotate();
    }
    if (out == null || !Files.exists(path) || !Objects.equals(openKey, fileKey())) {
      open();
    }
    OutputStream open = Objects.requireNonNull(out);
    try {
      if (torn) {
        open.write('\n');
      }
      torn = true;
      open.write(lines);
      torn = false;
    } catch (IOException e) {
      closeFile();
      throw e;
    }
  }

  private void rotate() throws IOException {
    closeFile();
    try {
      rotation.rollover();
    } catch (RolloverFailure e) {
      throw new IOException(e.getMessage() + ": " + e.getCause(), e);
    }
    torn = false;
  }

  private void open() throws IOException {
    closeFile();
    out =
        Channels.newOutputStream(
            Files.newByteChannel(
                path,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
                PosixFilePermissions.asFileAttribute(
                    PosixFilePermissions.fromString("rw-------"))));
    openKey = fileKey();
  }

  private @Nullable Object fileKey() throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private void closeFile() throws IOException {
    OutputStream open = out;
    out = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    compression.stop();
    closeFile();
  }
}

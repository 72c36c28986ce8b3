package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.Buffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Env;
import org.lmdbjava.Meta;
import org.lmdbjava.TargetName;

/// Loads LMDB's native code, once for the process. The library unpacks it, and that of the calls
/// into it, to files that it removes at an orderly exit only, so each kill would leave some behind;
/// here they go as soon as they are loaded.
///
/// The system's folder for temporary files may be full, or mounted so that nothing in it can be
/// executed. The library tries one folder and cannot be asked again after a failure. So a folder is
/// tried out first, and the store's own comes next.
final class LmdbLibrary {
  private static final String FOLDER = "lmdbjava.extract.dir";

  /// Names the library itself, when somebody has unpacked it already.
  private static final String UNPACKED = "lmdbjava.native.lib";

  private static final String FOLDER_OF_CALLS = "jffi.extract.dir";

  /// Leftovers with this beginning are deleted when a data directory is opened.
  private static final String PREFIX = "tmp-etcdj-lmdb-";

  private static boolean loaded;

  private LmdbLibrary() {}

  /// Does nothing when it is loaded already.
  ///
  /// @param store the folder to unpack to where the system's does not serve
  /// @throws StorageException naming each folder and why it does not serve, or what the JVM has to
  ///   allow
  static synchronized void load(Path store) {
    if (loaded) {
      return;
    }
    List<String> missing = missingOptions();
    if (!missing.isEmpty()) {
      throw new StorageException(
          store, -1, "a store on disk needs a JVM started with " + String.join(" ", missing));
    }
    if (isOursToUnpack()) {
      loadFromFirst(List.of(temporaryFolder(), store));
    }
    loaded = true;
  }

  /// Does the work of [#load] before a store is known. What stands in its way, that one tells.
  static synchronized void preload() {
    if (loaded || !missingOptions().isEmpty()) {
      return;
    }
    try {
      if (isOursToUnpack()) {
        loadFromFirst(List.of(temporaryFolder()));
      } else {
        Meta.version();
      }
      loaded = true;
    } catch (StorageException | LinkageError unfit) {
      // The store's folder may serve.
    }
  }

  /// The JVM options that lmdbjava needs and lacks. It sets private fields of [Buffer], and reads
  /// the address of a buffer through `sun.nio.ch.DirectBuffer`.
  private static List<String> missingOptions() {
    Module base = Buffer.class.getModule();
    Module lmdb = Env.class.getModule();
    String target = lmdb.isNamed() ? lmdb.getName() : "ALL-UNNAMED";
    List<String> missing = new ArrayList<>();
    if (!base.isOpen("java.nio", lmdb)) {
      missing.add("--add-opens=java.base/java.nio=" + target);
    }
    if (!base.isExported("sun.nio.ch", lmdb)) {
      missing.add("--add-opens=java.base/sun.nio.ch=" + target);
    }
    return missing;
  }

  private static boolean isOursToUnpack() {
    return System.getProperty(FOLDER) == null && System.getProperty(UNPACKED) == null;
  }

  static Path temporaryFolder() {
    return Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
  }

  private static void loadFromFirst(List<Path> folders) {
    List<String> reasons = new ArrayList<>();
    for (Path above : folders) {
      Path folder = null;
      try {
        folder = Files.createTempDirectory(above, PREFIX);
        tryOut(folder);
        loadFrom(folder);
        return;
      } catch (IOException | UnsatisfiedLinkError unfit) {
        reasons.add(above + " (" + unfit.getMessage() + ")");
      } finally {
        remove(folder);
      }
    }
    throw new StorageException(
        folders.getLast(),
        -1,
        "no folder can take the native code of the store, point TMPDIR or the JVM's java.io.tmpdir"
            + " at one with some free space and without noexec: "
            + String.join(", ", reasons));
  }

  /// Loads a copy of the code from `folder`, as the library will.
  private static void tryOut(Path folder) throws IOException {
    Path copy = folder.resolve("trial");
    try (InputStream code =
        TargetName.class.getClassLoader().getResourceAsStream(TargetName.RESOLVED_FILENAME)) {
      if (code == null) {
        throw new FileNotFoundException(TargetName.RESOLVED_FILENAME);
      }
      Files.copy(code, copy);
    }
    System.load(copy.toAbsolutePath().toString());
  }

  private static void loadFrom(Path folder) {
    String before = System.getProperty(FOLDER_OF_CALLS);
    System.setProperty(FOLDER, folder.toString());
    if (before == null) {
      System.setProperty(FOLDER_OF_CALLS, folder.toString());
    }
    try {
      Meta.version();
    } finally {
      System.clearProperty(FOLDER);
      if (before == null) {
        System.clearProperty(FOLDER_OF_CALLS);
      }
    }
  }

  private static void remove(@Nullable Path folder) {
    if (folder == null) {
      return;
    }
    try (Stream<Path> unpacked = Files.list(folder)) {
      for (Path file : unpacked.toList()) {
        Files.delete(file);
      }
      Files.delete(folder);
    } catch (IOException left) {
      // A few files stay behind; what they are for has been done.
    }
  }
}

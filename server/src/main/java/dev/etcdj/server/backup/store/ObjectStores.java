package dev.etcdj.server.backup.store;

import dev.etcdj.server.config.BackupConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.function.Consumer;

/// Opens the object store that a backup URL names.
public final class ObjectStores {
  private ObjectStores() {}

  /// Opens a store that repeats a call for two minutes while its bucket is unavailable.
  ///
  /// @param notices gets a line when a call begins to wait, and then every ten seconds
  public static ObjectStore openRetrying(BackupConfig config, Consumer<String> notices)
      throws IOException {
    return new RetryingStore(open(config), notices, System::nanoTime, Thread::sleep);
  }

  /// Does not contact the store.
  ///
  /// @throws IOException if there is no URL, or the AWS SDK is needed and absent
  public static ObjectStore open(BackupConfig config) throws IOException {
    URI url = config.url();
    if (url == null) {
      throw new IOException("--backup-url is not set");
    }
    if (url.getScheme().equals("file")) {
      return new DirectoryStore(Path.of(url));
    }
    try {
      return S3Store.open(url, config);
    } catch (NoClassDefFoundError e) {
      throw new IOException(
          "a backup in a bucket needs software.amazon.awssdk:s3 and url-connection-client on the class"
              + " path",
          e);
    }
  }
}

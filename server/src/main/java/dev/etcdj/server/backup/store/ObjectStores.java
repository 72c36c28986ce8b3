package dev.etcdj.server.backup.store;

import dev.etcdj.server.config.BackupConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;

/// Opens the object store that a backup URL names.
public final class ObjectStores {
  private ObjectStores() {}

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

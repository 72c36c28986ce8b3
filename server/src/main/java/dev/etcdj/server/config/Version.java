package dev.etcdj.server.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// Versions, from the one file that the launcher reads too.
public final class Version {
  private static final Properties VERSIONS = load();

  /// The API level told to clients and peers.
  public static final String ETCD = VERSIONS.getProperty("etcd");

  /// Our own version.
  public static final String OWN = VERSIONS.getProperty("etcd-j");

  /// The commit of the sources. A release's jar names it; in a checkout the launcher does.
  public static final String COMMIT =
      VERSIONS.getProperty("commit", System.getProperty("etcdj.commit", "unknown"));

  private Version() {}

  /// What `--version` prints.
  public static String text() {
    return "etcd Version: %s%nGit SHA: %s%netcd-j Version: %s%n".formatted(ETCD, COMMIT, OWN);
  }

  private static Properties load() {
    try (InputStream in = Version.class.getResourceAsStream("version.properties")) {
      Properties properties = new Properties();
      properties.load(in);
      return properties;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

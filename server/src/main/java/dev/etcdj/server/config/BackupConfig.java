package dev.etcdj.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Continuous backup to an object store or a directory.
///
/// @param url `s3://bucket/prefix`, `gs://bucket/prefix` or `file:///dir`; null if backup is off
/// @param s3Endpoint null for AWS
/// @param s3Region empty for the SDK's default
/// @param keyFile holds the encryption keys; null for no encryption
/// @param retentionNanos how far back a restore must be possible
public record BackupConfig(
    @Nullable URI url,
    @Nullable URI s3Endpoint,
    String s3Region,
    @Nullable Path keyFile,
    long retentionNanos) {
  /// Longer than a member relies on what it last read of the backup, so that it never continues
  /// behind an object that has expired.
  public static final long MIN_RETENTION_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long DEFAULT_RETENTION_NANOS = TimeUnit.DAYS.toNanos(7);

  static final BackupConfig OFF = new BackupConfig(null, null, "", null, DEFAULT_RETENTION_NANOS);

  public boolean enabled() {
    return url != null;
  }

  /// Default: off.
  public static final class Builder {
    private String url = "";
    private String s3Endpoint = "";
    private String s3Region = "";
    private @Nullable Path keyFile;
    private long retentionNanos = DEFAULT_RETENTION_NANOS;

    Builder() {}

    public Builder url(String value) {
      url = value;
      return this;
    }

    public Builder s3Endpoint(String value) {
      s3Endpoint = value;
      return this;
    }

    public Builder s3Region(String value) {
      s3Region = value;
      return this;
    }

    public Builder keyFile(@Nullable Path value) {
      keyFile = value;
      return this;
    }

    public Builder retentionNanos(long value) {
      retentionNanos = value;
      return this;
    }

    BackupConfig build() throws ConfigException {
      if (url.isEmpty()) {
        return OFF;
      }
      URI location = BackupUrl.parse(url);
      URI endpoint = s3Endpoint.isEmpty() ? null : parse(s3Endpoint);
      ConfigException.require(
          s3Endpoint.isEmpty() || (endpoint != null && isHttp(endpoint)),
          () -> "--backup-s3-endpoint must be http://host:port or https://host:port");
      ConfigException.require(
          retentionNanos >= MIN_RETENTION_NANOS,
          () -> "--backup-retention must be at least 1m, such as 12h or 7d");
      return new BackupConfig(location, endpoint, s3Region, keyFile, retentionNanos);
    }

    /// Returns null for a URL with credentials too, because URLs are logged.
    private static @Nullable URI parse(String text) {
      try {
        URI parsed = new URI(text);
        boolean plain =
            parsed.getQuery() == null
                && parsed.getFragment() == null
                && !String.valueOf(parsed.getAuthority()).contains("@");
        return plain ? parsed : null;
      } catch (URISyntaxException e) {
        return null;
      }
    }

    private static boolean isHttp(URI url) {
      return url.getHost() != null
          && ("http".equals(url.getScheme()) || "https".equals(url.getScheme()));
    }
  }
}

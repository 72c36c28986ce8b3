package dev.etcdj.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: `--backup-url` names the folder or prefix that was typed, or is refused.
class BackupUrlTest {
  @ParameterizedTest
  @CsvSource({
    "file:///a/my backups, /a/my backups",
    "file:///a/my%20backups, /a/my backups",
    "file:/a, /a",
    "file://localhost/a, /a",
    "file:///gr\u00fcn, /gr\u00fcn",
    "file:///gru\u0308n, /gru\u0308n",
    "file:///100%/a#b?[c], /100%/a#b?[c]",
    "/a/my%20backups, /a/my%20backups",
    "/a b/\u00e9, /a b/\u00e9"
  })
  void namesTheFolderThatWasTyped(String text, String folder) throws ConfigException {
    URI url = BackupUrl.parse(text);
    assertEquals(folder, url.getPath());
    assertEquals(url.toASCIIString(), url.toString());
    assertEquals(Path.of(url), Path.of(BackupUrl.parse(url.toString())));
  }

  @Test
  void resolvesARelativePath() throws ConfigException {
    assertEquals(Path.of("backup").toAbsolutePath(), Path.of(BackupUrl.parse("./backup")));
  }

  @Test
  void readsABucketWithItsOptions() throws ConfigException {
    URI url = BackupUrl.parse("s3://my_bucket/gr\u00fcn 1?kms-key-id=arn:aws:kms:r:1:key/a-b");
    assertEquals("my_bucket", url.getAuthority());
    assertEquals("/gr\u00fcn 1", url.getPath());
    assertEquals("kms-key-id=arn:aws:kms:r:1:key/a-b", url.getQuery());
    assertEquals(URI.create("gs://b"), BackupUrl.parse("gs://b"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bucket/etcd",
        "file://backup/etcd",
        "file:backup",
        "https://host/bucket",
        "s3://id:secret@bucket/etcd",
        "s3://host:9000/bucket",
        "s3:///etcd",
        "s3://b/p?secret=1",
        "s3://b/p?",
        "s3://b/p?sse=AES256&kms-key-id=k",
        "gs://b/p?kms-key-id=k"
      })
  void refusesAnythingElseWithoutQuotingIt(String text) {
    String message = assertThrows(ConfigException.class, () -> BackupUrl.parse(text)).getMessage();
    assertFalse(message.contains("secret"), message);
  }
}

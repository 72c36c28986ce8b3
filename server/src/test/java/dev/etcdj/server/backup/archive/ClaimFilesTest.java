package dev.etcdj.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.durable.DataDir;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a data directory remembers its earlier timelines and URLs, and a release that knows
/// only the newest claim can read and change that.
class ClaimFilesTest {
  @Test
  void earlierClaimsAndUrlsAreKept(@TempDir Path folder) throws IOException {
    DataDir dir = new DataDir(folder);
    ClaimFiles right = new ClaimFiles(dir, URI.create("s3://bucket/etcd"));
    ClaimFiles mistyped = new ClaimFiles(dir, URI.create("s3://bucket/ectd"));
    right.write(List.of(TimelineClaim.owner(1)));
    assertFalse(mistyped.hasUsedUrl());
    mistyped.write(List.of(TimelineClaim.owner(2), TimelineClaim.owner(1)));
    assertTrue(new ClaimFiles(dir, URI.create("s3://bucket/etcd/?sse=AES256")).hasUsedUrl());
    assertEquals("owner 0000000000000002\n", Files.readString(dir.snap().resolve("backup")));

    TimelineClaim.restored(1).write(dir);
    TimelineClaim stored = new TimelineClaim(TimelineClaim.Kind.SUCCESSOR, 1);
    assertEquals(List.of(stored, TimelineClaim.owner(2)), right.read());
  }
}

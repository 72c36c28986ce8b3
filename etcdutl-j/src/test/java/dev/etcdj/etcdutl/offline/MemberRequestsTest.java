package dev.etcdj.etcdutl.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.RestoreScratch;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `set-aside` on a stopped member keeps every copy, and may be repeated.
class MemberRequestsTest {
  private @TempDir Path folder;

  @Test
  void eachCopyGetsANameOfItsOwn() throws Exception {
    DataDir dir = new DataDir(folder);
    for (String contents : new String[] {"first", "second"}) {
      Files.createDirectories(dir.snap());
      Files.writeString(dir.db(), contents);
      var _ = new MemberRequests(folder).setAside(false);
      assertFalse(Files.exists(dir.snap()));
    }
    assertTrue(new MemberRequests(folder).setAside(false).contains("holds no data."));
    assertTrue(Files.isDirectory(folder.resolve("set-aside-0")));
    assertEquals("first", Files.readString(folder.resolve("set-aside-1/snap/db")));
    assertEquals("second", Files.readString(folder.resolve("set-aside-2/snap/db")));
  }

  @Test
  void aRunningRestoreAndAMistypedDirectoryAreErrors() throws Exception {
    try (RestoreScratch _ = RestoreScratch.take(new RealFileStore(), new DataDir(folder))) {
      assertThrows(IOException.class, () -> new MemberRequests(folder).setAside(false));
    }
    assertThrows(OfflineException.class, () -> new MemberRequests(folder.resolve("typo")));
  }
}

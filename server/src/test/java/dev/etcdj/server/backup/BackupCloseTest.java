package dev.etcdj.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the threads of a backup end when its member closes, and send no further request.
/// Method: a member whose snapshot never comes, as after a failure of the apply loop.
class BackupCloseTest {
  @Test
  void aSnapshotThatIsUnfinishedAtTheDeadlineEnds(@TempDir Path folder) throws Exception {
    Backup backup = new Backup(new DirectoryStore(folder), null);
    StuckMember member = new StuckMember();
    ContinuousBackup running =
        new ContinuousBackup(
            ServerConfig.builder().build(),
            backup,
            member,
            1 << 20,
            new ContinuousBackup.Seams(System::nanoTime, InstantSource.system(), () -> 7));
    running.uploader().applied(new Entry(1, 1, EntryType.NORMAL, Bytes.wrap(new byte[1])), 1);
    running.uploader().tick();
    running.start();
    Thread task = member.caller.get(30, TimeUnit.SECONDS);

    running.close(Duration.ZERO);
    assertTrue(task.join(Duration.ofSeconds(30)));
    assertEquals(
        "the backup was closed", assertThrows(IOException.class, backup::newest).getMessage());
  }

  private static final class StuckMember implements BackupSource {
    final CompletableFuture<Thread> caller = new CompletableFuture<>();

    @Override
    public Taken snapshot() throws IOException {
      caller.complete(Thread.currentThread());
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      throw new InterruptedIOException();
    }

    @Override
    public RaftView view() {
      return new RaftView(1, 1, Role.LEADER, 1, 1, 1);
    }

    @Override
    public long clusterId() {
      return 1;
    }

    @Override
    public boolean knows(long memberId) {
      return memberId == 1;
    }

    @Override
    public long revision() {
      return 1;
    }

    @Override
    public boolean isCorrupt() {
      return false;
    }

    @Override
    public boolean endsBefore(long index) {
      return false;
    }

    @Override
    public long storeBytes() {
      return 0;
    }

    @Override
    public long minLeaseSeconds() {
      return 2;
    }

    @Override
    public CompletableFuture<?> catchUp() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public StateHash hash() {
      return StateHash.NONE;
    }

    @Override
    public List<TimelineClaim> claims() {
      return List.of();
    }

    @Override
    public void save(List<TimelineClaim> claims) {}
  }
}

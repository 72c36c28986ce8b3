package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.record.WalSnapshot;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a member starts only if its WAL has the entries that its store has applied.
class MemberLogTest {
  /// The WAL has committed entry 1, and holds entry 2 of term 3. The store has applied an entry 2.
  private static MemberLog recover(long storedTerm) throws StartException {
    List<Entry> entries =
        List.of(
            new Entry(1, 1, EntryType.NORMAL, Bytes.EMPTY),
            new Entry(3, 2, EntryType.NORMAL, Bytes.EMPTY));
    WalSnapshot none = WalSnapshot.NONE;
    var recovery = new WalRecovery(null, null, none, new HardState(3, 0, 1), entries, 0, 0, false);
    return MemberLog.recovered(Path.of("wal"), recovery, 2, storedTerm, ConfState.EMPTY);
  }

  @Test
  void whatTheStoreHasAppliedIsCommitted() throws Exception {
    assertEquals(2, recover(3).applied());
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 4})
  void anOverwrittenEntryThatCameBackIsRefused(long storedTerm) {
    String message = assertThrows(StartException.class, () -> recover(storedTerm)).getMessage();
    assertTrue(message.startsWith("the WAL in wal has term 3 at index 2"), message);
    assertTrue(message.contains("etcdutl-j refetch"), message);
  }
}

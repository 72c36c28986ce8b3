package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.record.WalMetadata;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Guarantees what `--force-new-cluster` does to a log (CLUS-30).
class LoneMemberTest {
  private static final WalConfig CONFIG = new WalConfig(1 << 20, false);
  private static final Path DIR = Path.of("/wal");
  private static final long SELF = 2;

  private final MemoryFileStore files = new MemoryFileStore();
  private final RaftpbConfChangeCodec codec = new RaftpbConfChangeCodec();

  private static Member member(long id, boolean learner) {
    return new Member(id, "m" + id, List.of("http://m" + id), List.of(), learner);
  }

  /// A log of five entries in term 3 of which three are committed; the third adds member 9.
  private WalRecovery open() {
    Bytes added = codec.encode(ConfChange.single(ConfChange.Kind.ADD_NODE, 9, 0, Bytes.EMPTY));
    try (Wal wal = Wal.create(files, DIR, new WalMetadata(SELF, 77), CONFIG)) {
      List<Entry> entries =
          IntStream.rangeClosed(1, 5)
              .mapToObj(
                  index ->
                      index == 3
                          ? new Entry(3, index, EntryType.CONF_CHANGE, added)
                          : new Entry(3, index, EntryType.NORMAL, Bytes.EMPTY))
              .toList();
      wal.append(null, entries, new HardState(3, 1, 3));
      wal.sync();
    }
    return Wal.open(files, DIR, CONFIG, Long.MAX_VALUE);
  }

  private List<String> changes(WalRecovery log) {
    return log.entries().stream()
        .skip(3)
        .map(codec::decode)
        .map(change -> change.changes().getFirst())
        .map(step -> step.kind() + " " + step.nodeId())
        .toList();
  }

  private WalRecovery force(List<Member> stored) {
    WalRecovery forced = LoneMember.plan(open(), stored, 2, List.of("http://self")).write();
    forced.wal().close();
    WalRecovery again = Wal.open(files, DIR, CONFIG, Long.MAX_VALUE);
    again.wal().close();
    assertEquals(forced.entries(), again.entries(), "what is durable");
    assertEquals(forced.hardState(), again.hardState());
    assertEquals(forced.entries().getLast().index(), again.hardState().commit());
    assertEquals(3, again.hardState().term());
    return again;
  }

  @Test
  void theOthersGoAndWhatWasNotCommittedToo() {
    WalRecovery log = force(List.of(member(1, false), member(SELF, false), member(3, true)));
    assertEquals(List.of("REMOVE_NODE 1", "REMOVE_NODE 3", "REMOVE_NODE 9"), changes(log));
  }

  /// There has to be a voter at every moment.
  @Test
  void aLearnerBecomesAVoterFirst() {
    WalRecovery log = force(List.of(member(1, false), member(SELF, true)));
    assertEquals(List.of("ADD_NODE 2", "REMOVE_NODE 1", "REMOVE_NODE 9"), changes(log));
  }

  @Test
  void aMemberWithoutARecordAddsItself() {
    WalRecovery log = force(List.of(member(1, false)));
    assertEquals(List.of("ADD_NODE 2", "REMOVE_NODE 1", "REMOVE_NODE 9"), changes(log));
  }
}

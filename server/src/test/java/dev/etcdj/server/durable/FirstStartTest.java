package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Ready;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.testkit.disk.FaultyDisk.Survival;
import dev.etcdj.wal.FaultyFileStore;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.record.WalMetadata;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a first start that was cut off anywhere is complete, or begins anew as if it had
/// never been: the next start has a leader in either case.
///
/// Method: the power fails at each sync of the first start and of the first election, of what was
/// not synced the first bytes are kept, and the member starts again and stands for election.
class FirstStartTest {
  private static final WalConfig CONFIG = new WalConfig(16_384, false);

  private final FaultyFileStore files = new FaultyFileStore();
  private final MemoryBackend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));

  @TempDir Path folder;

  private static final class PowerLoss extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private ServerConfig config() throws Exception {
    List<URI> own = List.of(URI.create("http://127.0.0.1:2380"));
    SequencedMap<String, List<URI>> members = new LinkedHashMap<>();
    members.put("m1", own);
    return ServerConfig.builder()
        .identity(identity -> identity.name("m1").advertisePeerUrls(own))
        .cluster(cluster -> cluster.initialMembers(members).state(ClusterConfig.State.NEW))
        .storage(storage -> storage.dataDir(folder))
        .build();
  }

  private MemberStorage open(FaultyFileStore disk) throws Exception {
    ServerConfig config = config();
    boolean known = Wal.exists(disk, new DataDir(folder).wal());
    return MemberStorage.open(
        config,
        known ? null : InitialCluster.of(config),
        disk,
        CONFIG,
        1 << 20,
        backend,
        new SnapshotInstall(backend, new SnapshotFiles(folder), () -> {}));
  }

  /// Raft over the log, with the same order of writes as the member has.
  private static Role campaign(MemberStorage storage) {
    MemoryLog memory = storage.log().memory();
    RaftpbConfChangeCodec codec = new RaftpbConfChangeCodec();
    RawNode node =
        new RawNode(
            RaftConfig.builder(storage.log().metadata().nodeId(), memory, codec, _ -> 0)
                .timing(10, 1)
                .build());
    run(node, storage.log().wal(), memory, codec);
    node.campaign();
    run(node, storage.log().wal(), memory, codec);
    return node.status().softState().role();
  }

  private static void run(RawNode node, Wal wal, MemoryLog memory, RaftpbConfChangeCodec codec) {
    while (node.hasReady()) {
      Ready ready = node.ready();
      for (Message message : ready.messages()) {
        if (message instanceof Message.StorageAppend work) {
          wal.append(null, work.entries(), work.hardState());
          wal.sync();
          if (work.hardState() != null) {
            memory.setHardState(work.hardState());
          }
          memory.append(work.entries());
          work.responses().forEach(node::step);
        } else if (message instanceof Message.StorageApply work) {
          for (Entry entry : work.entries()) {
            if (entry.type() != EntryType.NORMAL) {
              node.applyConfChange(codec.decode(entry));
            }
          }
          work.responses().forEach(node::step);
        }
      }
    }
  }

  private static void loseAtSync(FaultyFileStore disk, int sync) {
    int[] left = {sync};
    disk.beforeSync(
        _ -> {
          if (left[0]-- == 0) {
            throw new PowerLoss();
          }
        });
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void cutOffAnywhereTheNextStartHasALeader() throws Exception {
    boolean whole = false;
    int sync = 0;
    for (; !whole; sync++) {
      for (long kept = 0; kept < 600; kept++) {
        FaultyFileStore disk = new FaultyFileStore();
        loseAtSync(disk, sync);
        try {
          assertEquals(Role.LEADER, campaign(open(disk)));
          whole = true;
        } catch (PowerLoss lost) {
          // That is what the test is about.
        }
        disk.crash(new Survival.FirstBytes(kept));
        String when = "at sync " + sync + ", " + kept + " bytes kept";
        assertEquals(Role.LEADER, campaign(open(disk)), when);
      }
    }
    assertTrue(sync > 5, "only " + sync + " syncs");
  }

  /// The log of member 7, which has applied the founder's entry and not yet the one that adds it.
  private void joinUpToTheFirstEntry(List<Member> stored) throws Exception {
    InitialCluster cluster = InitialCluster.of(config());
    WalMetadata metadata = new WalMetadata(7, cluster.clusterId());
    Path wal = new DataDir(folder).wal();
    Wal.create(files, wal, metadata, CONFIG, cluster.firstEntries(), new HardState(1, 0, 1))
        .close();
    WriteBatch batch = backend.begin();
    try (ReadView view = backend.read()) {
      ClusterMembership.replaceAll(view, stored, batch);
    }
    Meta.putApplied(batch, 1, 1);
    batch.publish();
  }

  @Test
  void aMemberThatEndedWhileItJoinedStartsAgain() throws Exception {
    joinUpToTheFirstEntry(InitialCluster.of(config()).members());
    assertEquals(1, open(files).log().applied());
  }

  /// The addition was repeated with the same ID, and the member stopped before it applied that.
  @Test
  void aMemberWhoseFirstAdditionWasRefusedStartsAgain() throws Exception {
    applyAnAdditionThatTheStoreLacks(2);
    assertEquals(2, open(files).log().applied());
  }

  @Test
  void aFounderRefusesAStoreThatHasOnlyTheOtherFounders() throws Exception {
    applyAnAdditionThatTheStoreLacks(1);
    StartException refused = assertThrows(StartException.class, () -> open(files));
    assertTrue(String.valueOf(refused.getMessage()).contains("another cluster"));
  }

  private void applyAnAdditionThatTheStoreLacks(long term) throws Exception {
    InitialCluster cluster = InitialCluster.of(config());
    joinUpToTheFirstEntry(cluster.members());
    Member self = new Member(7, "m7", List.of(), List.of(), false);
    Entry addition =
        new InitialCluster(7, cluster.clusterId(), List.of(self)).firstEntries().get(0);
    try (Wal wal = open(files).log().wal()) {
      Entry second = new Entry(term, 2, addition.type(), addition.data());
      wal.append(null, List.of(second), new HardState(term, 0, 2));
      wal.sync();
    }
    WriteBatch batch = backend.begin();
    Meta.putApplied(batch, 2, term);
    batch.publish();
  }

  @Test
  void aMemberThatJoinsRefusesTheStoreOfAnotherCluster() throws Exception {
    joinUpToTheFirstEntry(List.of(new Member(8, "other", List.of(), List.of(), false)));
    StartException refused = assertThrows(StartException.class, () -> open(files));
    assertTrue(String.valueOf(refused.getMessage()).contains("another cluster"));
  }

  /// A member without a snapshot mark began to install one, and its disk lost the log's record.
  @Test
  void rowsWithoutAConsistentIndexAreRefused() throws Exception {
    joinUpToTheFirstEntry(InitialCluster.of(config()).members());
    WriteBatch batch = backend.begin();
    Meta.removeApplied(batch);
    batch.publish();
    String said = assertThrows(StartException.class, () -> open(files)).getMessage();
    assertTrue(said.contains("was being replaced") && said.contains("refetch"), said);
  }

  /// Earlier versions wrote the first entries into a log that was in its place already.
  @Test
  void entriesWithoutATermBeginAnew() throws Exception {
    InitialCluster cluster = InitialCluster.of(config());
    WalMetadata metadata = new WalMetadata(cluster.self(), cluster.clusterId());
    try (Wal wal = Wal.create(files, new DataDir(folder).wal(), metadata, CONFIG)) {
      wal.append(null, cluster.firstEntries(), null);
    }
    MemberStorage storage = open(files);
    assertNotNull(storage.bootstrap());
    assertEquals(new HardState(1, 0, 1), storage.log().memory().initialState().hardState());
    assertEquals(Role.LEADER, campaign(storage));
  }
}

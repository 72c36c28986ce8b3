package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.snapshot.BboltSnapshots;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member that fetches everything anew can vote for nobody else in a term in which it
/// may have voted, and loses nothing before it has the rest. Method: real files, a scripted cluster
/// of three at index 90 and term 6.
@NullUnmarked
class RefetchPromisesTest {
  private static final long SELF = 3;
  private static final long CLUSTER = 77;
  private static final Snapshot STATE = new Snapshot(90, 6, ConfState.EMPTY, Bytes.EMPTY);

  @TempDir Path folder;

  private final FileStore files = new RealFileStore();
  private final WalConfig walConfig = new WalConfig(64 << 10, true);
  private final Map<Long, Long> terms = new HashMap<>(Map.of(1L, 6L, 2L, 6L));
  private boolean breaksOff;
  private ServerConfig config;
  private DataDir dir;

  @BeforeEach
  void makeOldData() throws Exception {
    config =
        ServerConfig.builder()
            .identity(
                identity -> identity.advertisePeerUrls(List.of(URI.create("http://localhost:3"))))
            .cluster(cluster -> cluster.initialMembers("default=http://localhost:3"))
            .storage(storage -> storage.dataDir(folder.resolve("data")))
            .build();
    dir = DataDir.of(config.storage());
    dir.prepare();
    Files.writeString(dir.db(), "old");
    Wal.create(files, dir.wal(), new WalMetadata(SELF, CLUSTER), walConfig).close();
  }

  /// The others as they are scripted.
  private final class Others implements RunningCluster {
    @Override
    public Copy copyStore(List<String> peerUrls, long clusterId, OutputStream out)
        throws IOException {
      MemoryBackend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
      WriteBatch batch = backend.begin();
      try (ReadView view = backend.read()) {
        ClusterMembership.replaceAll(view, List.of(member(1), member(2), member(SELF)), batch);
      }
      Meta.putApplied(batch, STATE.index(), STATE.term());
      batch.publish();
      try (StoreSnapshot copy = BboltSnapshots.write(folder, STATE, backend.read())) {
        if (breaksOff) {
          out.write(copy.read(0, 1000));
          throw new IOException("the other member is gone");
        }
        copy.writeTo(out);
      }
      return new Copy(CLUSTER, STATE);
    }

    @Override
    public List<Member> tooOld(List<Member> members) {
      return List.of();
    }

    @Override
    public OptionalLong term(Member member, long clusterId) {
      Long term = terms.get(member.id());
      return term == null ? OptionalLong.empty() : OptionalLong.of(term);
    }
  }

  private static Member member(long id) {
    return new Member(id, "m" + id, List.of("http://localhost:" + id), List.of(), false);
  }

  /// @param logged term and vote of the old log; empty when it cannot tell
  private void refetch(HardState logged) throws Exception {
    new RefetchRequest.Contents(SELF, CLUSTER, logged, List.of()).write(files, dir);
    new Refetch(config, dir, files, walConfig, new Others()).run();
  }

  private HardState after(HardState logged) throws Exception {
    refetch(logged);
    assertTrue(!MarkerFile.REFETCH.exists(dir));
    WalRecovery log = Wal.open(files, dir.wal(), walConfig, Long.MAX_VALUE);
    log.wal().close();
    assertEquals(new WalMetadata(SELF, CLUSTER), log.metadata());
    assertEquals(STATE.index(), log.snapshot().index());
    assertEquals(List.of(1L, 2L, SELF), log.snapshot().confState().voters());
    return log.hardState();
  }

  @Test
  void itsVoteIsKept() throws Exception {
    assertEquals(new HardState(7, 2, 90), after(new HardState(7, 2, 40)));
  }

  /// Its data may be an older copy: it may have voted in the term that the others are in.
  @Test
  void inALaterTermTheVoteCountsAsGiven() throws Exception {
    terms.put(1L, 9L);
    assertEquals(new HardState(9, SELF, 90), after(new HardState(7, 2, 40)));
  }

  @Test
  void withoutALogTheHighestTermOfAllCounts() throws Exception {
    terms.put(2L, 8L);
    assertEquals(new HardState(8, SELF, 90), after(HardState.EMPTY));
  }

  @Test
  void withALogOneOfTheOthersMayBeAway() throws Exception {
    terms.remove(1L);
    assertEquals(new HardState(7, 2, 90), after(new HardState(7, 2, 40)));
  }

  @Test
  void withoutALogNobodyMayBeAway() throws Exception {
    terms.remove(1L);
    StartException refused = assertThrows(StartException.class, () -> refetch(HardState.EMPTY));
    assertTrue(refused.getMessage().contains("does not tell its term"), refused.getMessage());
    expectOldData();
  }

  @Test
  void nothingIsLostBeforeTheCopyIsThere() throws Exception {
    breaksOff = true;
    assertThrows(StartException.class, () -> refetch(new HardState(7, 2, 40)));
    expectOldData();
    breaksOff = false;
    assertEquals(new HardState(7, 2, 90), after(new HardState(7, 2, 40)));
  }

  private void expectOldData() throws IOException {
    assertTrue(MarkerFile.REFETCH.exists(dir));
    assertEquals("old", Files.readString(dir.db()));
    assertTrue(Wal.exists(files, dir.wal()));
  }
}

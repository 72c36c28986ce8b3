package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Prepares the data directory of a member that does not run so that it takes everything anew from
/// the others when it starts next. Whatever can still be read helps; nothing has to be.
public final class RefetchRequest {
  private RefetchRequest() {}

  /// Leaves all data as they are: the start replaces them once it has the new ones.
  ///
  /// @param walDir folder of the log; null for the one in `dataDir`
  /// @return whether the log told the member's term and vote. If not, all other voters have to run
  ///     when this one starts
  /// @throws StartException when the directory cannot be written
  /// @throws StorageException when a member runs on it
  public static boolean write(Path dataDir, @Nullable Path walDir) throws StartException {
    DataDir inside = new DataDir(dataDir);
    DataDir dir = walDir == null ? inside : new DataDir(dataDir, walDir);
    try {
      dir.prepare();
      dir.syncParents(new RealFileStore());
      LmdbBackend.hold(dir.snap()).close();
      List<String> urls = peerUrls(dir);
      RefetchMark mark = ofLog(dir, urls);
      mark.write(dataDir);
      return mark.promised().term() > 0;
    } catch (IOException e) {
      throw new StartException("cannot write " + dataDir + ": " + e, e);
    }
  }

  private static List<String> peerUrls(DataDir dir) {
    if (!Files.exists(dir.db())) {
      return List.of();
    }
    BackendOptions options = BackendOptions.of(() -> 0, () -> {});
    try (Backend backend = LmdbBackend.open(dir.snap(), StoreMap.forFile(dir.db()), options);
        ReadView view = backend.read()) {
      return ClusterMembership.members(view).stream()
          .map(Member::peerUrls)
          .flatMap(List::stream)
          .toList();
    } catch (StorageException | IllegalArgumentException damaged) {
      return List.of();
    }
  }

  /// A log that was cut at its end may have lost a vote: a damaged file looks like a write that a
  /// crash cut off.
  private static RefetchMark ofLog(DataDir dir, List<String> urls) {
    WalConfig config = new WalConfig(64 << 20, false);
    try {
      WalRecovery log = Wal.open(new RealFileStore(), dir.wal(), config, Long.MAX_VALUE, 0);
      log.wal().close();
      return new RefetchMark(
          log.metadata().nodeId(),
          log.metadata().clusterId(),
          log.repaired() ? HardState.EMPTY : log.hardState(),
          urls);
    } catch (StorageException damaged) {
      return new RefetchMark(0, 0, HardState.EMPTY, urls);
    }
  }
}

package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Makes a stopped member replace its data with a copy from the cluster at its next start
/// ([Refetch]). The request keeps what can still be read of the old data, which may be nothing.
public final class RefetchRequest {
  /// The contents of [MarkerFile#REFETCH]. Each line has a word and a value.
  ///
  /// @param member the member's ID; 0 if its WAL cannot be read
  /// @param cluster the cluster's ID; 0 likewise
  /// @param promised the term and vote in its WAL; empty if the WAL may have lost a vote
  /// @param peerUrls of the members that its store lists
  record Contents(long member, long cluster, HardState promised, List<String> peerUrls) {
    /// The file is durable on return.
    void write(FileStore files, DataDir dir) throws IOException {
      List<String> lines = new ArrayList<>();
      lines.add("member " + MemberIds.hex(member));
      lines.add("cluster " + MemberIds.hex(cluster));
      lines.add("term " + promised.term());
      lines.add("vote " + MemberIds.hex(promised.vote()));
      peerUrls.forEach(url -> lines.add("peer " + url));
      MarkerFile.REFETCH.write(files, dir, String.join("\n", lines) + "\n");
    }

    static Contents read(DataDir dir) throws IOException {
      long member = 0;
      long cluster = 0;
      long term = 0;
      long vote = 0;
      List<String> urls = new ArrayList<>();
      try {
        for (String line : Files.readAllLines(MarkerFile.REFETCH.path(dir))) {
          String value = line.substring(line.indexOf(' ') + 1);
          switch (line.substring(0, Math.max(0, line.indexOf(' ')))) {
            case "member" -> member = Long.parseUnsignedLong(value, 16);
            case "cluster" -> cluster = Long.parseUnsignedLong(value, 16);
            case "term" -> term = Long.parseLong(value);
            case "vote" -> vote = Long.parseUnsignedLong(value, 16);
            case "peer" -> urls.add(value);
            default -> throw new IOException("unknown line: " + line);
          }
        }
      } catch (NumberFormatException e) {
        throw new IOException(e.getMessage(), e);
      }
      return new Contents(member, cluster, new HardState(term, vote, 0), List.copyOf(urls));
    }
  }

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
    FileStore files = new RealFileStore();
    try {
      dir.prepare();
      dir.syncParents(files);
      LmdbBackend.hold(dir.snap()).close();
      List<String> urls = peerUrls(dir);
      Contents contents = ofLog(dir, urls);
      contents.write(files, dir);
      return contents.promised().term() > 0;
    } catch (IOException e) {
      throw new StartException("cannot write " + dataDir + ": " + e, e);
    }
  }

  private static List<String> peerUrls(DataDir dir) {
    if (!Files.exists(dir.db())) {
      return List.of();
    }
    try (Backend backend = StoreMap.open(dir.snap());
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
  private static Contents ofLog(DataDir dir, List<String> urls) {
    WalConfig config = new WalConfig(64 << 20, false);
    try {
      WalRecovery log = Wal.open(new RealFileStore(), dir.wal(), config, Long.MAX_VALUE, 0);
      log.wal().close();
      return new Contents(
          log.metadata().nodeId(),
          log.metadata().clusterId(),
          log.repaired() ? HardState.EMPTY : log.hardState(),
          urls);
    } catch (StorageException damaged) {
      return new Contents(0, 0, HardState.EMPTY, urls);
    }
  }
}

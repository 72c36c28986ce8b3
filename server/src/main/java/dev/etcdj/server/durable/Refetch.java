package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotStore;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives a member that is damaged, or differs from the others, everything anew, without its being
/// removed and added.
///
/// What it has promised must survive that:
///
/// - **Entries it has acknowledged.** A leader may have counted it when it committed them. The copy
///   is taken behind an entry that was proposed after this member had ended, and committed without
///   it. So the copy holds all that was in the leader's log before, and with it every committed
///   entry that this member ever acknowledged.
/// - **Votes.** It must not vote twice in a term. Its term and vote are taken over from its log. If
///   that log may have lost some, the highest term of all other voters is taken, and the vote in it
///   counts as given: whoever asked for a vote was in that term, and terms never fall.
///
/// Until all this is durable the member runs no consensus: it neither votes nor stands for election
/// nor acknowledges anything. A crash at any moment makes the next start begin again.
final class Refetch {
  private static final Logger LOG = LoggerFactory.getLogger(Refetch.class);

  /// The store, and the files that describe it. A copy such as `db.bak` is the operator's.
  private static final Pattern STORE_FILE =
      Pattern.compile("db|db-lock|watermarks|damaged|recovering|[-\\p{XDigit}]+\\.snap(\\.db)?");

  private final ServerConfig config;
  private final DataDir dir;
  private final FileStore files;
  private final WalConfig walConfig;
  private final RunningCluster cluster;

  Refetch(
      ServerConfig config,
      DataDir dir,
      FileStore files,
      WalConfig walConfig,
      RunningCluster cluster) {
    this.config = config;
    this.dir = dir;
    this.files = files;
    this.walConfig = walConfig;
    this.cluster = cluster;
  }

  /// Leaves a log that begins behind a snapshot, and that snapshot, which the store takes over when
  /// it is opened.
  ///
  /// @throws StartException with one line for the operator
  void run() throws StartException {
    try {
      RefetchRequest.Contents request = RefetchRequest.Contents.read(dir);
      LOG.atInfo().addKeyValue("data-dir", dir.root()).log("fetching everything from the cluster");
      try (LmdbBackend.Hold _ = LmdbBackend.hold(dir.snap())) {
        dir.removeLeftovers();
        replace(request);
      }
      MarkerFile.REFETCH.delete(files, dir);
    } catch (IOException e) {
      throw new StartException("cannot refetch the data from the cluster: " + e, e);
    }
  }

  private void replace(RefetchRequest.Contents request) throws StartException, IOException {
    Path copy = dir.snap().resolve("tmp-refetch");
    RunningCluster.Copy taken;
    try (OutputStream out = Files.newOutputStream(copy)) {
      taken = cluster.copyStore(others(request), request.cluster(), out);
    }
    Snapshot state = taken.metadata();
    List<Member> members = members(copy);
    Member self = self(request, members);
    HardState promised = promised(request, self, members, taken);
    requireOnlyWalFiles();
    // The copy is checked and durable before anything that it replaces is deleted.
    var _ = new SnapshotFiles(dir.snap()).keep(state.index(), copy, () -> 0);
    String kept = "%016x.snap.db".formatted(state.index());
    removeFiles(dir.snap(), name -> !name.equals(kept) && STORE_FILE.matcher(name).matches());
    removeFiles(dir.wal(), Wal::isOwnFile);
    try (Wal wal =
        Wal.create(files, dir.wal(), new WalMetadata(self.id(), taken.clusterId()), walConfig)) {
      WalSnapshot begin =
          new WalSnapshot(state.index(), state.term(), ClusterMembership.confState(members));
      wal.append(begin, List.of(), promised);
      wal.sync();
    }
    LOG.atInfo()
        .addKeyValue("local-member-id", MemberIds.hex(self.id()))
        .addKeyValue("cluster-id", MemberIds.hex(taken.clusterId()))
        .addKeyValue("index", state.index())
        .addKeyValue("term", promised.term())
        .log("fetched everything from the cluster");
  }

  /// Where the others are, as the member knew them, then as the settings have them.
  private List<String> others(RefetchRequest.Contents request) {
    List<String> own = Urls.texts(config.identity().peerUrls());
    List<String> urls = new ArrayList<>(request.peerUrls());
    config.cluster().initialMembers().values().forEach(listed -> urls.addAll(Urls.texts(listed)));
    return urls.stream().distinct().filter(url -> !own.contains(url)).toList();
  }

  private List<Member> members(Path copy) {
    List<Member> members = new ArrayList<>();
    try (SnapshotStore.Contents contents = new SnapshotFiles(dir.snap()).contents(copy)) {
      SnapshotStore.Rows rows = contents.rows(Bucket.MEMBERS);
      while (rows.next()) {
        members.add(MemberJson.decode(rows.value()));
      }
    }
    return members;
  }

  private Member self(RefetchRequest.Contents request, List<Member> members) throws StartException {
    List<String> own = Urls.texts(config.identity().peerUrls());
    for (Member member : members) {
      if (request.member() == 0
          ? member.peerUrls().stream().anyMatch(own::contains)
          : member.id() == request.member()) {
        return member;
      }
    }
    throw new StartException(
        "the cluster knows no member %s: %s"
            .formatted(
                request.member() == 0 ? "at " + own : MemberIds.hex(request.member()),
                MemberLog.REPLACE_MEMBER));
  }

  private HardState promised(
      RefetchRequest.Contents request, Member self, List<Member> members, RunningCluster.Copy taken)
      throws StartException {
    HardState logged = request.promised();
    long commit = taken.metadata().index();
    long highest = Math.max(logged.term(), taken.metadata().term());
    for (Member member : members) {
      if (member.id() == self.id() || member.learner()) {
        continue;
      }
      OptionalLong term = cluster.term(member, taken.clusterId());
      if (term.isPresent()) {
        highest = Math.max(highest, term.getAsLong());
      } else if (logged.term() == 0) {
        throw new StartException(
            "member %s does not tell its term, and this member's WAL does not record its vote: start that one first; if it is a member of etcd, which never tells, %s"
                .formatted(MemberIds.hex(member.id()), MemberLog.REPLACE_MEMBER));
      }
    }
    boolean knowsVote = highest == logged.term() && logged.vote() != 0;
    return new HardState(highest, knowsVote ? logged.vote() : self.id(), commit);
  }

  /// A new WAL needs an empty directory, and what else lies in `--wal-dir` is the operator's.
  private void requireOnlyWalFiles() throws StartException {
    for (String name : Wal.otherFiles(files, dir.wal())) {
      if (!Wal.isOwnFile(name)) {
        throw new StartException(
            "cannot refetch, because %s is not a part of the WAL: move it elsewhere"
                .formatted(dir.wal().resolve(name)));
      }
    }
  }

  private static void removeFiles(Path folder, Predicate<String> names) throws IOException {
    if (!Files.isDirectory(folder)) {
      return;
    }
    try (DirectoryStream<Path> contents = Files.newDirectoryStream(folder)) {
      for (Path file : contents) {
        if (names.test(file.getFileName().toString())
            && !LmdbBackend.isHold(file)
            && Files.isRegularFile(file)) {
          Files.delete(file);
        }
      }
    } catch (java.nio.file.DirectoryIteratorException e) {
      throw new StorageException(folder, -1, "cannot be listed", e);
    }
  }
}

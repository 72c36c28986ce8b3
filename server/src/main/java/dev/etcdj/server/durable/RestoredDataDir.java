package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.config.StorageConfig;
import dev.etcdj.server.durable.snapshot.LeaseCheckpoints;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The data directory of a member of a restored cluster, while it is built. The members' logs all
/// begin behind the same snapshot record, as if each had joined by one entry.
///
/// All is built in `<data-dir>/restoring` and put in place by one rename, so that a member never
/// starts on half of it. The caller calls [#begin], fills the store, calls [#resetCluster], syncs
/// the store and calls [#finish].
public final class RestoredDataDir implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredDataDir.class);
  private static final long TERM = 1;

  private final StorageConfig storage;
  private final DataDir target;
  private final DataDir parts;
  private final boolean makesRoot;
  private final FileStore files = new RealFileStore();
  private @Nullable RestoreScratch scratch;

  public RestoredDataDir(StorageConfig storage) {
    this.storage = storage;
    this.target = DataDir.of(storage);
    this.parts = new DataDir(target.restoring());
    this.makesRoot = !Files.exists(target.root());
  }

  /// Returns the directory in which the store is to be made.
  ///
  /// @throws IOException also if another restore is running in the same data directory
  public DataDir begin() throws IOException {
    scratch = RestoreScratch.take(files, target);
    files.createDirectories(parts.snap());
    return parts;
  }

  /// Gives the store the members of the new cluster, and their common place in the log. Its
  /// leases start with their full TTL.
  ///
  /// @param bump how much the revision grows, the history up to there being compacted, so that
  ///     clients which have seen newer revisions than the backup's notice; 0: not at all
  public static void resetCluster(Backend backend, Collection<Member> members, long bump) {
    LOG.info("Trimming membership information from the backend...");
    WriteBatch batch = backend.begin();
    try (ReadView view = backend.read()) {
      ClusterMembership.replaceAll(view, members, batch);
    }
    Meta.putApplied(batch, members.size(), TERM);
    batch.publish();
    LeaseCheckpoints.removeAll(backend);
    if (bump > 0) {
      long latest = OfflineKeys.open(backend).revision();
      bumpTo(latest, latest + bump, backend);
    }
  }

  /// A row without contents carries the revision, as in etcd.
  static void bumpTo(long latest, long revision, Backend backend) {
    LOG.atInfo()
        .addKeyValue("latest-revision", latest)
        .addKeyValue("bump-amount", revision - latest)
        .addKeyValue("new-latest-revision", revision)
        .log("bumping latest revision");
    if (revision >= RecoveryRevision.LIMIT) {
      LOG.warn("the revision has more than 14 digits, so clients written in Lua miss watch events");
    }
    WriteBatch row = backend.begin();
    row.put(Bucket.KEY, RevisionKey.encode(revision, 0, false), new byte[0]);
    row.publish();
    WriteBatch mark = backend.begin();
    KvStore keys = OfflineKeys.open(backend);
    // The member does the work when it starts.
    var _ = keys.compact(revision, mark);
    mark.publish();
    LOG.atInfo().addKeyValue("revision", revision).log("marking revision compacted");
  }

  /// Writes the WAL and puts everything in place. It is durable on return.
  public void finish(InitialCluster cluster) throws IOException, StartException {
    for (Member member : cluster.members()) {
      LOG.atInfo()
          .addKeyValue("cluster-id", MemberIds.hex(cluster.clusterId()))
          .addKeyValue("local-member-id", MemberIds.hex(cluster.self()))
          .addKeyValue("added-peer-id", MemberIds.hex(member.id()))
          .addKeyValue("added-peer-peer-urls", member.peerUrls())
          .addKeyValue("added-peer-is-learner", member.learner())
          .log("added member");
    }
    long index = cluster.members().size();
    ConfState confState = ClusterMembership.confState(cluster.members());
    boolean walInside =
        target
            .wal()
            .toAbsolutePath()
            .normalize()
            .equals(new DataDir(target.root()).wal().toAbsolutePath().normalize());
    Path walDir = walInside ? parts.wal() : target.wal();
    boolean makesWalDir = !Files.exists(walDir);
    Wal wal =
        Wal.create(
            files,
            walDir,
            new WalMetadata(cluster.self(), cluster.clusterId()),
            new WalConfig(storage.walSegmentBytes(), false));
    try {
      try (wal) {
        wal.append(
            new WalSnapshot(index, TERM, confState), List.of(), new HardState(TERM, 0, index));
        wal.sync();
      }
      files.syncDirectory(parts.root().resolve("member"));
      files.rename(parts.root().resolve("member"), target.root().resolve("member"));
    } catch (IOException | RuntimeException e) {
      // Only a log that was made here: one that `create` refuses is somebody else's.
      if (makesWalDir) {
        Folders.delete(walDir);
      } else {
        wal.discard();
      }
      throw e;
    }
    target.syncParents(files);
  }

  /// Removes what was made and not put in place.
  @Override
  public void close() {
    if (scratch == null) {
      return;
    }
    try {
      scratch.close();
      if (makesRoot) {
        deleteIfEmpty(target.root());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + parts.root(), e);
    }
  }

  /// Deletes directories that hold no file. A volume may have been mounted there meanwhile.
  private void deleteIfEmpty(Path folder) throws IOException {
    if (!Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    for (String name : files.list(folder)) {
      Path inside = folder.resolve(name);
      // Only a WAL's directory can have been made inside.
      if (target
          .wal()
          .toAbsolutePath()
          .normalize()
          .startsWith(inside.toAbsolutePath().normalize())) {
        deleteIfEmpty(inside);
      }
    }
    if (files.list(folder).isEmpty()) {
      files.delete(folder);
    }
  }
}

package dev.etcdj.server.durable.convert;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.BackgroundSync;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotStore;
import dev.etcdj.server.durable.snapshot.StoreReplacement;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Converts etcd's data directory when a member starts on it. The new store is built in a temporary
/// directory and renamed over etcd's. The WAL is written only to cut off a damaged end.
public final class DirectoryImport {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryImport.class);

  /// Commits are not synced here, and small ones need less memory.
  private static final long BATCH_BYTES = 2 << 20;

  private final ServerConfig config;
  private final DataDir dir;
  private final LongSupplier nanoClock;
  private final MemberStorage.Joining peers;

  private DirectoryImport(
      ServerConfig config, LongSupplier nanoClock, MemberStorage.Joining peers) {
    this.config = config;
    this.dir = DataDir.of(config.storage());
    this.nanoClock = nanoClock;
    this.peers = peers;
  }

  /// Opens a member's storage as [MemberStorage#open] does, and converts it first if it is etcd's.
  ///
  /// @throws StartException with one line for the operator
  public static MemberStorage open(
      ServerConfig config, BackendOptions options, long logBytes, MemberStorage.Joining peers)
      throws StartException {
    return open(config, options, logBytes, peers, Runtime.getRuntime().maxMemory());
  }

  static MemberStorage open(
      ServerConfig config,
      BackendOptions options,
      long logBytes,
      MemberStorage.Joining peers,
      long heapBytes)
      throws StartException {
    DataDir dir = DataDir.of(config.storage());
    boolean converts = config.storage().convertDataDir();
    StoreRebuild lost = converts ? StoreRebuild.find(dir) : null;
    if (!converts || (lost == null && !EtcdDirectory.hasStoreOfEtcd(dir))) {
      return MemberStorage.open(config, options, logBytes, peers);
    }
    // The lock is kept until the member holds the WAL. An etcd that started in between would run on
    // the file that was replaced.
    try (BboltLock store = BboltLock.tryTake(dir.db())) {
      try (WalLock wal = store == null ? null : WalLock.tryTake(dir.wal())) {
        if (wal == null) {
          throw new StartException("it is in use by another process: stop etcd first");
        }
        DirectoryImport conversion = new DirectoryImport(config, options.nanoClock(), peers);
        if (lost == null) {
          conversion.run(wal, heapBytes);
        } else {
          conversion.rebuild(lost, wal, heapBytes);
        }
      } catch (StartException
          | IOException
          | StorageException
          | IllegalArgumentException
          | CompletionException e) {
        throw new StartException(
            "cannot convert etcd's data directory \"%s\": %s"
                .formatted(dir.root(), ConversionFiles.reason(e)),
            e);
      }
      return MemberStorage.open(config, options, logBytes, peers);
    }
  }

  private void run(WalLock wal, long heapBytes) throws StartException, IOException {
    long began = nanoClock.getAsLong();
    try (EtcdDirectory etcd = EtcdDirectory.read(dir)) {
      MemberStorage.requireFewLearners(etcd.rows().members(), config);
      if (etcd.needsWholeCluster()) {
        requireNoOldPeer(etcd.rows().members());
      }
      etcd.rows().setStorageVersion(null);
      IndexMemory.Estimator index = new IndexMemory.Estimator();
      StoreDigest digest = StoreDigest.of(etcd.rows(), index::add);
      requireMemory(index.result(), heapBytes);
      ConversionFiles.removeTemporary(dir);
      ConversionFiles.requireSpace(dir.snap(), digest.neededBytes());
      LOG.atInfo()
          .addKeyValue("path", etcd.file())
          .addKeyValue("storage-version", etcd.version().toString())
          .addKeyValue("index", etcd.rows().consistentIndex())
          .addKeyValue("total-bytes", digest.bytes())
          .addKeyValue("needed-bytes", digest.neededBytes())
          .log("converting etcd's store");
      install(
          StoreMap.forFile(etcd.file()),
          wal,
          etcd.damagedWalEnd(),
          backend -> copy(etcd, digest, backend));
      LOG.atInfo()
          .addKeyValue("path", dir.db())
          .addKeyValue("verified", digest.toString())
          .addKeyValue("took", (nanoClock.getAsLong() - began) / 1_000_000 + "ms")
          .log("converted etcd's store");
    }
  }

  /// A member whose index is full from the start could take no write, and etcd could.
  static void requireMemory(IndexMemory index, long heapBytes) throws StartException {
    if (!index.fits(heapBytes)) {
      throw new StartException(index.describe(IndexMemory.keyIndexLimitBytes(heapBytes)));
    }
  }

  private void requireNoOldPeer(List<Member> members) throws StartException {
    List<Member> old = peers.running().tooOld(members);
    if (!old.isEmpty()) {
      throw new StartException(
          ("member %s still runs etcd 3.5, which cannot share a cluster with etcd-j: upgrade the"
                  + " cluster to etcd 3.6 first, or stop all members and swap them at once")
              .formatted(MemberIds.hex(old.getFirst().id())));
    }
  }

  private void rebuild(StoreRebuild lost, WalLock wal, long heapBytes)
      throws StartException, IOException {
    LOG.atWarn()
        .addKeyValue("path", dir.db())
        .addKeyValue("index", lost.index())
        .log("the store is missing, so it is rebuilt from the WAL, as etcd would");
    dir.prepare();
    dir.syncParents(new RealFileStore());
    ConversionFiles.removeTemporary(dir);
    install(
        StoreMap.forFile(dir.db()),
        wal,
        lost.damagedWalEnd(),
        backend -> {
          List<Member> members = lost.run(backend, config, heapBytes);
          if (lost.version().equals(StorageVersion.OLDEST) && members.size() > 1) {
            requireNoOldPeer(members);
          }
        });
  }

  /// Fills a new store, whose commits are not synced.
  private interface Filler {
    void fill(Backend backend) throws StartException, IOException;
  }

  /// Builds a store in the temporary directory, and renames it over `db`.
  private void install(LmdbOptions map, WalLock wal, boolean damagedWalEnd, Filler filler)
      throws StartException, IOException {
    try {
      build(map, filler);
      if (damagedWalEnd) {
        // It comes before the rename, because only a conversion accepts such an end.
        wal.close();
        EtcdDirectory.repairWal(dir, config.storage().walSegmentBytes());
      }
      DurableFiles.replace(building().resolve("db"), dir.db());
    } finally {
      ConversionFiles.removeTemporary(dir);
    }
    ConversionFiles.retireSnapFiles(dir);
    ConversionFiles.removeUnused(dir, "watermarks");
  }

  private Path building() {
    return dir.snap().resolve(ConversionFiles.TEMPORARY);
  }

  private void build(LmdbOptions map, Filler filler) throws StartException, IOException {
    Path folder = building();
    new RealFileStore().createDirectories(folder);
    Wakeup wakeup = new Wakeup();
    BackendOptions options = BackendOptions.of(nanoClock, wakeup).withBatchBytes(BATCH_BYTES);
    LmdbOptions lmdb =
        map.withUnsafeNoFsync(true).withCompression(config.storage().compressValues());
    try (Backend backend = LmdbBackend.open(folder, lmdb, options);
        // The next use of the backend throws whatever ended a commit.
        AgentThreads threads = new AgentThreads(_ -> {});
        BackgroundSync sync = new BackgroundSync(folder.resolve("db"))) {
      threads.drive(new FunctionAgent("commit", backend::doWork, backend::nanosUntilDue), wakeup);
      filler.fill(backend);
      sync.finish();
    }
  }

  private void copy(EtcdDirectory etcd, StoreDigest digest, Backend backend) {
    Source source = new Source(etcd, new ConversionProgress(digest.bytes()));
    new StoreReplacement(backend, source, () -> {}).checkingKeys().run();
    try (ReadView view = backend.read()) {
      digest.verify(StoreRows.of(view), building().resolve("db"));
    }
  }

  /// etcd's rows in the form that [StoreReplacement] reads.
  private record Source(EtcdDirectory etcd, ConversionProgress progress)
      implements SnapshotStore.Contents {
    @Override
    public SnapshotStore.Rows rows(Bucket bucket) {
      SnapshotStore.Rows edited = etcd.rows().editedRows(bucket);
      return edited != null
          ? edited
          : new Counted(SnapshotFiles.contents(etcd.reader()).rows(bucket), progress);
    }

    @Override
    public void close() {}
  }

  private record Counted(SnapshotStore.Rows rows, ConversionProgress progress)
      implements SnapshotStore.Rows {
    @Override
    public boolean next() {
      boolean found = rows.next();
      if (found) {
        progress.copied((long) key().length + value().length);
      }
      return found;
    }

    @Override
    public byte[] key() {
      return rows.key();
    }

    @Override
    public byte[] value() {
      return rows.value();
    }
  }
}

package dev.etcdj.server.durable.convert;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.etcdj.core.membership.V2Store;
import dev.etcdj.core.statemachine.space.EtcdQuota;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.config.StorageConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.BackgroundSync;
import dev.etcdj.server.durable.snapshot.LeaseCheckpoints;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalSnapshot;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Converts the data directory of a stopped member into one that a given etcd release starts on.
///
/// 1. The store is written as a temporary bbolt file, and verified.
/// 2. A `.snap` file and a snapshot record are added at the store's consistent index, so that etcd
///    replays no entry that the store holds. etcd-j can start with both.
/// 3. The bbolt file is renamed over `db`.
public final class DirectoryExport {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryExport.class);

  private final FileStore files = new RealFileStore();
  private final DataDir dir;
  private final WalConfig walConfig;
  private final StorageVersion target;
  private final boolean force;

  /// @param force goes on if a check of `etcdutl migrate` fails
  public DirectoryExport(DataDir dir, long walSegmentBytes, StorageVersion target, boolean force) {
    this.dir = dir;
    this.walConfig = new WalConfig(walSegmentBytes, false);
    this.target = target;
    this.force = force;
  }

  /// Converts the directory of a member that has stopped during a downgrade, because the operator
  /// starts etcd on it next. Does nothing for a store in memory, or if conversion is forbidden.
  ///
  /// @param target such as `3.6.0`
  /// @throws StorageException if the conversion fails
  public static void forDowngrade(StorageConfig config, String target) {
    DataDir dir = DataDir.of(config);
    if (!config.convertDataDir() || !Files.exists(dir.db())) {
      return;
    }
    StorageVersion version = StorageVersion.parse(target);
    try {
      new DirectoryExport(dir, config.walSegmentBytes(), version, false).run();
    } catch (StartException | StorageException e) {
      throw new StorageException(
          dir.root(),
          -1,
          "was not converted for etcd %s: %s; run `etcdutl-j migrate --target-version %s` on it"
              .formatted(version, e.getMessage(), version),
          e);
    }
  }

  /// Returns when the result is durable. The directory may also be one of etcd's.
  ///
  /// @throws StartException if the directory cannot be converted; the message says why
  /// @throws StorageException if it is in use or damaged, or the disk fails
  public void run() throws StartException {
    if (MarkerFile.REFETCH.exists(dir)) {
      throw new StartException("the member is marked to refetch its data: start it first");
    }
    try {
      if (EtcdDirectory.hasStoreOfEtcd(dir)) {
        fromEtcd();
      } else {
        fromOwnStore();
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new StartException(
          "cannot convert \"%s\": %s".formatted(dir.root(), ConversionFiles.reason(e)), e);
    }
  }

  private void fromEtcd() throws StartException, IOException {
    try (EtcdDirectory etcd = EtcdDirectory.read(dir)) {
      if (etcd.version().equals(target) && !isClusterNewer(etcd.rows())) {
        LOG.atInfo()
            .addKeyValue("storage-version", target.toString())
            .log("storage version up-to-date");
        return;
      }
      if (etcd.damagedWalEnd()) {
        EtcdDirectory.repairWal(dir, walConfig.segmentBytes());
      }
      WalRecovery log =
          Wal.open(files, dir.wal(), walConfig, etcd.rows().consistentIndex(), Long.MAX_VALUE);
      try (Wal _ = log.wal()) {
        convert(etcd.rows(), log);
      }
    }
  }

  private void fromOwnStore() throws StartException, IOException {
    try (Backend backend = StoreMap.open(dir.snap())) {
      WalRecovery log = openWal(backend);
      try (Wal _ = log == null ? null : log.wal()) {
        if (log != null) {
          var _ =
              new SnapshotInstall(backend, new SnapshotFiles(dir.snap()), () -> {})
                  .finish(log.snapshot().index(), log.snapshot().term());
        }
        try (ReadView view = backend.read()) {
          StoreRows rows = StoreRows.of(view);
          rows.edit(Bucket.LEASE).replaceAll((_, row) -> LeaseCheckpoints.removeFrom(row));
          convert(rows, log);
        }
        ConversionFiles.removeUnused(dir, "{db-lock,db-owner,watermarks}");
      }
    }
  }

  /// etcd 3.7 needs no `.snap` file, so its conversion works without `--wal-dir`, as etcdutl's
  /// does. A received snapshot is the exception: only the WAL tells whether it replaces the store,
  /// and etcd may not be able to read it.
  private @Nullable WalRecovery openWal(Backend backend) throws StartException, IOException {
    if (Wal.exists(files, dir.wal())) {
      try (ReadView view = backend.read()) {
        return Wal.open(files, dir.wal(), walConfig, Meta.consistentIndex(view), Long.MAX_VALUE);
      }
    }
    boolean received = files.list(dir.snap()).stream().anyMatch(name -> name.endsWith(".snap.db"));
    if (received || !target.equals(StorageVersion.NEWEST) || !dir.equals(new DataDir(dir.root()))) {
      throw new StartException("failed to open wal: " + dir.wal() + " holds none: check --wal-dir");
    }
    LOG.atWarn()
        .addKeyValue("wal-dir", dir.wal())
        .log("found no WAL, so its entries are not checked; give its place with --wal-dir");
    return null;
  }

  private void convert(StoreRows rows, @Nullable WalRecovery log)
      throws StartException, IOException {
    long index = rows.consistentIndex();
    if (index == 0) {
      throw new StartException("the store has no applied entry: start the member first");
    }
    long term =
        log == null ? rows.term() : EtcdDirectory.termAt(index, log.snapshot(), log.entries());
    List<Entry> entries = log == null ? List.of() : log.entries();
    boolean forced = check(entries.stream().filter(entry -> entry.index() > index).toList());
    setVersions(rows);
    BboltPages pages = new BboltPages();
    StoreDigest digest = StoreDigest.of(rows, (_, key, _, length) -> pages.add(key.length, length));
    logQuota(EtcdQuota.neededBytes(pages.pageBytes()));
    ConversionFiles.removeTemporary(dir);
    requireSpace(digest, log != null);
    LOG.atInfo()
        .addKeyValue("path", dir.db())
        .addKeyValue("target-version", target.toString())
        .addKeyValue("index", index)
        .addKeyValue("total-bytes", digest.bytes())
        .log("converting the store for etcd");
    try {
      Path file = writeStore(rows, digest);
      if (log != null) {
        WalSnapshot point =
            new WalSnapshot(index, term, ClusterMembership.confState(rows.members()));
        addSnapshot(point, rows, log.wal());
      }
      DurableFiles.replace(file, dir.db());
    } finally {
      ConversionFiles.removeTemporary(dir);
    }
    LOG.atInfo()
        .addKeyValue("path", dir.db())
        .addKeyValue("verified", digest.toString())
        .log("converted the store for etcd");
    if (forced) {
      LOG.atWarn()
          .addKeyValue("storage-version", target.toString())
          .log("forcefully set storage version");
    } else {
      LOG.atInfo().addKeyValue("new-storage-version", target.full()).log("updated storage version");
    }
  }

  /// The member's flags are not known here, so only etcd's default can be compared.
  private static void logQuota(long neededBytes) {
    LOG.atLevel(neededBytes > StoreSpace.DEFAULT_QUOTA_BYTES ? Level.WARN : Level.INFO)
        .addKeyValue("quota-backend-bytes", neededBytes)
        .addKeyValue("default-quota-backend-bytes", StoreSpace.DEFAULT_QUOTA_BYTES)
        .log("etcd does not compress values: start it with at least this quota");
  }

  /// @return whether a check failed and is overridden
  private boolean check(List<Entry> unapplied) throws StartException, IOException {
    String failure = MigrationChecks.failure(target, unapplied);
    if (failure == null) {
      return false;
    }
    if (!force) {
      throw new StartException(failure);
    }
    LOG.atInfo().addKeyValue("error", failure).log("normal migrate failed, trying with force");
    return true;
  }

  private boolean isClusterNewer(StoreRows rows) {
    StorageVersion cluster = rows.clusterVersion();
    return cluster != null && cluster.isAfter(target);
  }

  /// etcd refuses a store whose storage version or cluster version is above its own.
  private void setVersions(StoreRows rows) {
    rows.setStorageVersion(target.equals(StorageVersion.OLDEST) ? null : target);
    if (!isClusterNewer(rows)) {
      return;
    }
    rows.setClusterVersion(target);
    if (rows.members().size() > 1) {
      LOG.atWarn()
          .addKeyValue("cluster-version", target.toString())
          .log(
              "lowering the cluster version of this member only; migrate all members before you"
                  + " start one, or use `etcdctl downgrade enable` on a running cluster");
    }
  }

  private void requireSpace(StoreDigest digest, boolean hasWal) throws StartException, IOException {
    long storeBytes = digest.neededBytes();
    if (hasWal) {
      ConversionFiles.requireSpace(dir.wal(), walConfig.segmentBytes());
      if (device(dir.wal()).equals(device(dir.snap()))) {
        storeBytes += walConfig.segmentBytes();
      }
    }
    ConversionFiles.requireSpace(dir.snap(), storeBytes);
  }

  private static Object device(Path folder) throws IOException {
    return Files.getAttribute(folder, "unix:dev");
  }

  private Path writeStore(StoreRows rows, StoreDigest digest) throws IOException {
    Path file = dir.snap().resolve(ConversionFiles.TEMPORARY + ".db");
    ConversionProgress progress = new ConversionProgress(digest.bytes());
    try (FileChannel channel = create(file);
        BackgroundSync sync = new BackgroundSync(file);
        BboltWriter writer = new BboltWriter(file, (slice, at) -> write(channel, slice, at))) {
      for (Bucket bucket : Bucket.values()) {
        writer.bucket(bucket.text());
        rows.forEach(
            bucket,
            (key, value, length) -> {
              writer.put(ByteBuffer.wrap(key), ByteBuffer.wrap(value, 0, length));
              progress.copied((long) key.length + length);
            });
      }
      writer.finish();
      try (BboltReader copy = BboltReader.open(file)) {
        digest.verify(StoreRows.of(copy), file);
      }
      sync.finish();
    }
    ConversionFiles.copyOwner(dir.db(), file);
    return file;
  }

  /// The file comes first, because etcd ignores a file without a record but not the reverse.
  private void addSnapshot(WalSnapshot point, StoreRows rows, Wal wal) throws IOException {
    StorageVersion cluster = rows.clusterVersion();
    byte[] v2Store =
        V2Store.encode(
            rows.members(), rows.removedMembers(), cluster == null ? null : cluster.full());
    Path file = dir.snap().resolve(ConversionFiles.TEMPORARY + ".meta");
    try (FileChannel channel = create(file)) {
      write(channel, ByteBuffer.wrap(SnapFile.encode(point, v2Store)), 0);
    }
    ConversionFiles.copyOwner(dir.db(), file);
    DurableFiles.replace(file, SnapFile.path(dir.snap(), point));
    wal.appendBase(point);
    for (SegmentName name : SegmentName.among(files.list(dir.wal()))) {
      ConversionFiles.copyOwner(dir.db(), dir.wal().resolve(name.fileName()));
    }
  }

  private static FileChannel create(Path file) throws IOException {
    return FileChannel.open(
        file,
        Set.of(CREATE_NEW, WRITE),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  private static void write(FileChannel channel, ByteBuffer bytes, long offset) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes, offset + bytes.position());
    }
  }
}

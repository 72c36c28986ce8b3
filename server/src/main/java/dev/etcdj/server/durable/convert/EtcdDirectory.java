package dev.etcdj.server.durable.convert;

import dev.etcdj.core.statemachine.wire.V2Requests;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalContents;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state that etcd would recover from its data directory. Reading it changes nothing.
///
/// @param file the store, or a snapshot that etcd had received and not yet installed
/// @param reader reads `file`
/// @param rows those of `file`, with the corrections that the WAL and the v2 store call for
/// @param version the storage version
/// @param damagedWalEnd see [WalContents#damagedEnd]
record EtcdDirectory(
    Path file, BboltReader reader, StoreRows rows, StorageVersion version, boolean damagedWalEnd)
    implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(EtcdDirectory.class);
  private static final FileStore FILES = new RealFileStore();

  /// The cluster version of any release until the first leader has reached all members.
  private static final StorageVersion UNDECIDED = new StorageVersion(3, 0);

  /// Whether the directory's store is etcd's. bbolt goes by its second meta page if the first one
  /// is damaged, so the file's first bytes do not decide.
  static boolean hasStoreOfEtcd(DataDir dir) {
    if (BboltReader.isBbolt(dir.db())) {
      return true;
    }
    try {
      if (LmdbBackend.isStore(dir.db()) || !Files.exists(dir.db())) {
        return false;
      }
      BboltReader.openStore(dir.db()).close();
      return true;
    } catch (StorageException notBbolt) {
      return false;
    }
  }

  /// @throws StartException with the reason why the directory cannot be converted
  /// @throws StorageException if a file is damaged
  static EtcdDirectory read(DataDir dir) throws StartException, IOException {
    Path file = dir.db();
    BboltReader reader = BboltReader.openStore(file);
    try {
      // The store comes first. While etcd runs, it would overtake a WAL that was read before it.
      StoreRows rows = StoreRows.of(reader);
      List.of(Bucket.META, Bucket.CLUSTER, Bucket.MEMBERS).forEach(rows::edit);
      WalContents log = Wal.exists(FILES, dir.wal()) ? readWal(dir, Long.MAX_VALUE) : null;
      if (log != null && rows.consistentIndex() < log.snapshot().index()) {
        file = receivedStore(dir, log.snapshot().index());
        BboltReader outdated = reader;
        reader = BboltReader.open(file);
        outdated.close();
        rows = StoreRows.of(reader);
      }
      StorageVersion version = version(rows);
      if (rows.consistentIndex() == 0) {
        clearUnused(reader, rows, dir);
      } else {
        align(rows, log, dir);
      }
      return new EtcdDirectory(file, reader, rows, version, log != null && log.damagedEnd());
    } catch (StartException | IOException | RuntimeException e) {
      reader.close();
      throw e;
    }
  }

  private static WalContents readWal(DataDir dir, long maxSnapshotIndex) {
    return Wal.read(FILES, dir.wal(), maxSnapshotIndex, EtcdDirectory::changesMembership);
  }

  /// Cuts off the damaged end of the WAL that etcd would cut off.
  static void repairWal(DataDir dir, long segmentBytes) {
    LOG.atWarn()
        .addKeyValue("wal-dir", dir.wal())
        .log("cutting off the damaged end of the WAL as etcd would; a copy is kept as *.broken");
    Wal.repair(FILES, dir.wal(), new WalConfig(segmentBytes, false));
  }

  private static boolean changesMembership(Entry entry) {
    return entry.type() != EntryType.NORMAL || isV2(entry);
  }

  static boolean isV2(Entry entry) {
    try {
      return entry.type() == EntryType.NORMAL && V2Requests.isV2(entry.data().unsafeArray());
    } catch (IOException e) {
      throw new IllegalArgumentException("entry " + entry.index() + " does not decode", e);
    }
  }

  /// etcd logs a leader's snapshot before it renames that file to `db`.
  private static Path receivedStore(DataDir dir, long snapshotIndex) {
    Path received = dir.snap().resolve("%016x.snap.db".formatted(snapshotIndex));
    if (!Files.exists(received)) {
      throw new StorageException(
          received, -1, "is missing, and the store is older than the WAL's last snapshot");
    }
    return received;
  }

  private static StorageVersion version(StoreRows rows) throws StartException {
    StorageVersion stored = rows.storageVersion();
    StorageVersion cluster = rows.clusterVersion();
    boolean decided = cluster != null && !cluster.equals(UNDECIDED);
    // etcd writes the storage version a moment after the cluster version.
    StorageVersion version =
        stored != null ? stored : cluster != null && decided ? cluster : StorageVersion.OLDEST;
    if (version.isAfter(StorageVersion.NEWEST)) {
      throw new StartException(
          "storage version \"%s\" is not supported: downgrade etcd to %s first"
              .formatted(version.full(), StorageVersion.NEWEST));
    }
    if (StorageVersion.OLDEST.isAfter(version)
        || (rows.consistentIndex() > 0 && rows.term() == 0)) {
      throw new StartException(
          "it is older than etcd 3.5: upgrade etcd to 3.6 first, one minor version at a time");
    }
    return version;
  }

  /// etcd writes a few rows before it applies an entry. The WAL is applied to an empty store.
  private static void clearUnused(BboltReader reader, StoreRows rows, DataDir dir)
      throws StartException {
    if (reader.cursor(Bucket.KEY.text()).next()) {
      throw new StartException(dir.db() + " has keys but no consistent index");
    }
    List.of(Bucket.values()).forEach(rows::clear);
  }

  /// Checks that the WAL continues the store, and takes from it what the store may have wrong.
  private static void align(StoreRows rows, @Nullable WalContents log, DataDir dir)
      throws StartException, IOException {
    if (log == null) {
      throw new StartException(
          "%s holds data but %s holds no WAL: check --wal-dir".formatted(dir.db(), dir.wal()));
    }
    WalSnapshot snapshot = log.snapshot();
    rows.setTerm(termAt(rows.consistentIndex(), snapshot, log.entries()));
    if (rows.storageVersion() == null && StorageVersion.OLDEST.equals(rows.clusterVersion())) {
      replaceMembers(rows, log, dir);
    }
  }

  /// etcd 3.5 starts from the newest snapshot record whose file it can read, or from index 1.
  private static void replaceMembers(StoreRows rows, WalContents newest, DataDir dir)
      throws StartException, IOException {
    WalContents log = newest;
    byte[] v2Store = null;
    while (v2Store == null && log.snapshot().index() > 0) {
      try {
        v2Store = SnapFile.read(SnapFile.path(dir.snap(), log.snapshot()));
      } catch (StorageException unusable) {
        try {
          log = readWal(dir, log.snapshot().index() - 1);
        } catch (StorageException noOlderSnapshot) {
          unusable.addSuppressed(noOlderSnapshot);
          throw unusable;
        }
        LOG.atWarn()
            .addKeyValue("error", unusable.getMessage())
            .log("cannot read a snapshot file, so an older one is used, as etcd would");
      }
    }
    V2Membership.replace(rows, v2Store, log.entries());
  }

  /// The term of the entry at a store's consistent index.
  ///
  /// @param entries all that follow `snapshot`
  /// @throws StartException if the WAL does not have that entry
  static long termAt(long index, WalSnapshot snapshot, List<Entry> entries) throws StartException {
    long offset = index - snapshot.index();
    if (offset < 0 || offset > entries.size()) {
      throw new StartException(
          "the store ends at index %d, but the WAL goes from index %d to %d"
              .formatted(index, snapshot.index(), snapshot.index() + entries.size()));
    }
    return offset == 0 ? snapshot.term() : entries.get((int) offset - 1).term();
  }

  /// Whether other members may run a release that this server cannot work with.
  boolean needsWholeCluster() {
    return version.equals(StorageVersion.OLDEST) && rows.members().size() > 1;
  }

  @Override
  public void close() {
    reader.close();
  }
}

package dev.etcdj.server.durable.convert;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Whose a data directory is, and what a start on it would do. Making a report changes nothing.
///
/// @param inUse whether etcd runs on it. Its files then change while they are read, so the report
///     may be incomplete
/// @param version etcd's storage version, such as `3.6`; null if it is unknown or not etcd's
/// @param members those in etcd's store
/// @param needsWholeCluster whether it is converted only while no other member runs etcd 3.5
/// @param neededBytes the free space that a conversion needs
/// @param index the memory that the keys of etcd's store would need; null if it is unknown
/// @param heapBytes the heap that the member would have
/// @param refusals why a start would refuse it once etcd is stopped
public record DirectoryReport(
    Owner owner,
    boolean inUse,
    @Nullable String version,
    List<Member> members,
    boolean needsWholeCluster,
    long neededBytes,
    long freeBytes,
    @Nullable IndexMemory index,
    long heapBytes,
    List<String> refusals) {

  private static final Logger LOG = LoggerFactory.getLogger(DirectoryReport.class);

  /// The program whose store is in a directory.
  public enum Owner {
    NONE,
    /// The store is lost, and the WAL is there.
    WAL_ONLY,
    ETCD,
    ETCD_J
  }

  /// Reads the directory that `config` names. For etcd's, this reads the whole store and WAL.
  public static DirectoryReport of(ServerConfig config) {
    DataDir dir = DataDir.of(config.storage());
    try {
      dir.requireFolder();
      dir.requireRestoreFinished();
      long freeBytes = new RealFileStore().usableBytes(dir.snap());
      if (EtcdDirectory.hasStoreOfEtcd(dir)) {
        return ofEtcd(config, dir, freeBytes);
      }
      if (StoreRebuild.isStoreLost(dir)) {
        boolean starts =
            StoreRebuild.missingSnapshot(dir) == 0
                || (config.storage().convertDataDir() && StoreRebuild.find(dir) != null);
        String refusal =
            "failed to find database snapshot file: %s is missing or empty; %s"
                .formatted(dir.db(), MemberLog.REPAIR_MEMBER);
        return brief(Owner.WAL_ONLY, freeBytes, starts ? List.of() : List.of(refusal));
      }
      if (Files.notExists(dir.db())) {
        return brief(Owner.NONE, freeBytes, List.of());
      }
      return LmdbBackend.isStore(dir.db())
          ? brief(Owner.ETCD_J, freeBytes, List.of())
          : brief(Owner.NONE, freeBytes, List.of(dir.db() + " is not a store of etcd or etcd-j"));
    } catch (StartException | IOException | StorageException e) {
      return brief(Owner.NONE, 0, List.of(ConversionFiles.reason(e)));
    }
  }

  private static DirectoryReport brief(Owner owner, long freeBytes, List<String> refusals) {
    return new DirectoryReport(
        owner, false, null, List.of(), false, 0, freeBytes, null, 0, refusals);
  }

  private static DirectoryReport ofEtcd(ServerConfig config, DataDir dir, long freeBytes) {
    boolean inUse;
    try (BboltLock lock = BboltLock.tryTake(dir.db())) {
      inUse = lock == null;
    }
    List<String> refusals = new ArrayList<>();
    if (!config.storage().convertDataDir()) {
      refusals.add("--convert-data-dir=false forbids its conversion");
    }
    String version = null;
    List<Member> members = List.of();
    boolean needsWholeCluster = false;
    long neededBytes = 0;
    IndexMemory index = null;
    long heapBytes = MemberHeap.bytes(config);
    try (EtcdDirectory etcd = EtcdDirectory.read(dir)) {
      version = etcd.version().toString();
      members = etcd.rows().members();
      if (etcd.damagedWalEnd() && !inUse) {
        LOG.warn("the WAL has a damaged end, which would be cut off as etcd would");
      }
      needsWholeCluster = etcd.needsWholeCluster();
      // This estimate stays if etcd overwrites a page during the walk.
      neededBytes = etcd.reader().sizeBytes();
      IndexMemory.Estimator estimator = new IndexMemory.Estimator();
      neededBytes = StoreDigest.of(etcd.rows(), estimator::add).neededBytes();
      index = estimator.result();
      MemberStorage.requireFewLearners(members, config);
      DirectoryImport.requireMemory(index, heapBytes);
    } catch (StartException e) {
      refusals.add(ConversionFiles.reason(e));
    } catch (IOException | StorageException | IllegalArgumentException e) {
      if (!inUse) {
        refusals.add(ConversionFiles.reason(e));
      }
    }
    try {
      ConversionFiles.requireSpace(dir.snap(), neededBytes);
    } catch (StartException e) {
      refusals.add(ConversionFiles.reason(e));
    }
    return new DirectoryReport(
        Owner.ETCD,
        inUse,
        version,
        members,
        needsWholeCluster,
        neededBytes,
        freeBytes,
        index,
        heapBytes,
        List.copyOf(refusals));
  }
}

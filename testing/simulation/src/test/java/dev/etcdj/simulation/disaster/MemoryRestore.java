package dev.etcdj.simulation.disaster;

import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupReplay;
import dev.etcdj.server.backup.archive.RestorePlan;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.OfflineKeys;
import dev.etcdj.server.durable.RestoredDataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// One restore by the product's `RestorePlan` and `BackupReplay`, into a store in memory.
final class MemoryRestore implements RestorePlan.Sink {
  final RestorePlan.Restored restored;

  /// What the store holds, whatever `restored` says.
  final Write state;

  final long revision;

  private final Disk disk;
  private final MemoryBackend backend;
  private final ByteArrayOutputStream download = new ByteArrayOutputStream();
  private BackupReplay replay;

  MemoryRestore(PodWorld world, Backup backup, RestoreTarget target) throws IOException {
    this.disk = new Disk(world.random.split());
    this.backend = disk.open(BackendOptions.of(() -> 0, () -> {}));
    this.restored = new RestorePlan(backup, target).run(this);
    replay.finish();
    replay.close();
    try (KvStore keys = OfflineKeys.open(backend)) {
      this.state = world.writes.stateOf(keys);
      this.revision = keys.revision();
    }
    world.require(
        revision == restored.point().revision(),
        Rule.RESTORES,
        () -> "it reports %s for revision %d".formatted(restored, revision));
  }

  @Override
  public OutputStream download(SnapshotManifest snapshot) {
    download.reset();
    return download;
  }

  @Override
  public void load(SnapshotManifest snapshot) {
    StoreRows.load(download.toByteArray(), backend);
    replay = new BackupReplay(backend, snapshot, backend::doWork);
  }

  @Override
  public long apply(BackupEntry entry) throws IOException {
    return replay.apply(entry);
  }

  /// Makes the result the pod's data directory in one step, as the rename of `restoring` does.
  ///
  void install(Pod pod, InitialCluster cluster, long newRevision, TimelineClaim claim)
      throws StartException {
    Volume volume = pod.volume;
    if (volume.files.exists(Volume.DIR.snap().getParent())) {
      throw new StartException("the data directory holds a member");
    }
    RestoredDataDir.resetCluster(backend, cluster.members(), newRevision - revision);
    new DemandingCommit(backend, backend::doWork).run();
    Volume.Data data = new Volume.Data(disk, state);
    data.clusterId = cluster.clusterId();
    data.memberId = cluster.self();
    data.hasEntries = true;
    data.claims = List.of(claim);
    WalMetadata metadata = new WalMetadata(cluster.self(), cluster.clusterId());
    try (Wal wal = Wal.create(volume.files, Volume.DIR.wal(), metadata, PodProcess.WAL)) {
      long index = cluster.members().size();
      WalSnapshot begin = new WalSnapshot(index, 1, ClusterMembership.confState(cluster.members()));
      wal.append(begin, List.of(), new HardState(1, 0, index));
      wal.sync();
    }
    volume.add(data);
    pod.world.fences.exists(data);
  }
}

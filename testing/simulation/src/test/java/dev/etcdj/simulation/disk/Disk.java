package dev.etcdj.simulation.disk;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.testkit.disk.FaultyDevice;
import dev.etcdj.testkit.disk.FaultyDisk;
import dev.etcdj.wal.FaultyFileStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;

/// Everything a member keeps: its log files, its store and the snapshots it received.
public final class Disk {
  private static final class StoreDevice extends FaultyDevice implements MemoryBackend.Device {}

  private final StoreDevice device = new StoreDevice();
  private final FaultyFileStore files;
  private final MemorySnapshotStore snapshots = new MemorySnapshotStore();
  private final RandomGenerator random;
  private MemoryBackend backend;
  private boolean readFails;

  public Disk(RandomGenerator random) {
    this(random, new FaultyFileStore());
  }

  private Disk(RandomGenerator random, FaultyFileStore files) {
    this.random = random;
    this.files = files;
  }

  /// A copy of the disk of a member that does not run.
  public Disk copy() {
    Disk copy = new Disk(random, files.copyDurableTo(new FaultyFileStore()));
    copy.snapshots.putAll(snapshots);
    // A backend that has ended never changes: each `open` makes a new one from it.
    copy.backend = backend;
    return copy;
  }

  /// Flips one bit of what was written to a segment of the log.
  public void flipBit(Path walFolder) {
    try {
      List<String> names =
          files.list(walFolder).stream().filter(name -> name.endsWith(".wal")).toList();
      Path segment = walFolder.resolve(names.get(random.nextInt(names.size())));
      byte[] contents = files.contents(segment);
      int written = contents.length;
      while (written > 1 && contents[written - 1] == 0) {
        written--;
      }
      contents[random.nextInt(written)] ^= (byte) (1 << random.nextInt(8));
      files.damage(segment, contents);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Opens the store again. It has what was committed, and possibly what was being committed.
  public MemoryBackend open(BackendOptions options) {
    freeStore();
    backend =
        backend == null
            ? new MemoryBackend(options, device)
            : backend.reopen(options, device, pending -> random.nextInt(pending + 1));
    return backend;
  }

  /// The power fails: any part of what was not synced may be lost, and the last write be torn.
  public void losePower() {
    files.crash(
        random.nextInt(3) == 0
            ? new FaultyFileStore.Survival.Nothing()
            : new FaultyFileStore.Survival.Sectors(random));
  }

  /// The process ends and the machine does not: everything written is kept.
  public void loseProcess() {
    files.crash(new FaultyFileStore.Survival.Everything());
  }

  /// The next read of the WAL fails.
  public void failNextRead() {
    files.failNext(FaultyDisk.Call.READ, false);
    readFails = true;
  }

  /// Whether that read has happened since the last call.
  public boolean hasFailedARead() {
    boolean failed = readFails && !files.willFail(FaultyDisk.Call.READ);
    readFails &= !failed;
    return failed;
  }

  /// Whether the last commit of the store found no room.
  public boolean isStoreFull() {
    BackendSpace.Shortage shortage = backend.space().shortage();
    return shortage != null && shortage.kind() != BackendSpace.Kind.MAP_NEARLY_FULL;
  }

  /// Ends all faults of the disk.
  public void heal() {
    files.heal();
    readFails = false;
    snapshots.failNextCall(false);
    device.failNextCommit(FaultyDevice.Fault.NONE);
    freeStore();
  }

  /// The store has room again.
  public void freeStore() {
    device.limitTo(Long.MAX_VALUE);
  }

  public FaultyDevice storeDevice() {
    return device;
  }

  public FaultyFileStore files() {
    return files;
  }

  public MemorySnapshotStore snapshots() {
    return snapshots;
  }

  public MemoryBackend backend() {
    return backend;
  }
}

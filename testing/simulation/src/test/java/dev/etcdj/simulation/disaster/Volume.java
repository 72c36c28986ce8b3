package dev.etcdj.simulation.disaster;

import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.wal.FaultyFileStore;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// A file system with a data directory. A store lives in memory, and its file `db` holds only its
/// number, so that the product renames and deletes it as it does on a disk.
final class Volume {
  static final DataDir DIR = new DataDir(Path.of("/data"));

  /// What a file `db` stands for.
  static final class Data {
    final Disk disk;

    /// The newest state that a member has applied to it.
    Write state;

    long clusterId;
    long memberId;
    boolean hasEntries;

    /// The cluster has removed its member, whether or not the volume records that.
    boolean removed;

    /// It is from a snapshot of a volume.
    boolean isOldCopy;

    /// What the backup's code keeps beside the store.
    List<TimelineClaim> claims = List.of();

    Data(Disk disk, Write state) {
      this.disk = disk;
      this.state = state;
    }

    private Data copy() {
      Data copy = new Data(disk.copy(), state);
      copy.clusterId = clusterId;
      copy.memberId = memberId;
      copy.hasEntries = hasEntries;
      copy.claims = claims;
      copy.isOldCopy = true;
      return copy;
    }
  }

  final FaultyFileStore files;
  private final List<Data> stores = new ArrayList<>();

  Volume() {
    this(new FaultyFileStore());
    files.createDirectories(DIR.root());
    sync(DIR.root().getParent());
  }

  private Volume(FaultyFileStore files) {
    this.files = files;
  }

  /// A snapshot of the volume. Only while no member runs on it.
  Volume copy() {
    Volume copy = new Volume(files.copyDurableTo(new FaultyFileStore()));
    stores.forEach(data -> copy.stores.add(data.copy()));
    return copy;
  }

  /// The store in the place where a member looks for it, or null.
  Data data() {
    return files.exists(DIR.db()) ? dataAt(DIR.db()) : null;
  }

  Data dataAt(Path db) {
    try {
      return stores.get(files.contents(db)[0]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Puts a store where a member looks for it, durably.
  Data add(Data data) {
    files.createDirectories(DIR.snap());
    try (StoredFile db = files.open(DIR.db(), FileStore.Access.CREATE)) {
      db.write(ByteBuffer.wrap(new byte[] {(byte) stores.size()}), 0);
      db.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    stores.add(data);
    for (Path folder = DIR.snap(); folder != null; folder = folder.getParent()) {
      sync(folder);
    }
    return data;
  }

  private void sync(Path folder) {
    try {
      files.syncDirectory(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Any part of what was not synced may be lost.
  void losePower(RandomGenerator random) {
    files.crash(
        random.nextInt(3) == 0
            ? new FaultyFileStore.Survival.Nothing()
            : new FaultyFileStore.Survival.Sectors(random));
  }

  /// Closes the files of a process that has ended, and keeps all that it wrote.
  void loseProcess() {
    files.crash(new FaultyFileStore.Survival.Everything());
  }
}

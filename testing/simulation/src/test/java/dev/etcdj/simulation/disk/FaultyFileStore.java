package dev.etcdj.simulation.disk;

import dev.etcdj.testkit.disk.FaultyDisk;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.file.Path;

/// The kit's [FaultyDisk] as a [FileStore].
public final class FaultyFileStore extends FaultyDisk implements FileStore {
  @Override
  public StoredFile open(Path path, Access access) throws IOException {
    return new OpenFile(path, access);
  }

  private final class OpenFile extends Handle implements StoredFile {
    OpenFile(Path path, Access access) throws IOException {
      super(path, access == Access.CREATE, access != Access.READ);
    }
  }
}

package dev.etcdj.simulation.disaster;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The files that auto-join sees: those of the volume that is mounted at the moment of each call.
/// It reports each store that is deleted.
record MountedFiles(PodProcess process) implements FileStore {
  private FileStore files() {
    process.requireAlive();
    return process.pod.volume.files;
  }

  @Override
  public void delete(Path path) throws IOException {
    if (path.endsWith("db") && exists(path)) {
      process.world.checks.deletes(process.pod, process.pod.volume.dataAt(path));
    }
    files().delete(path);
  }

  @Override
  public boolean exists(Path path) {
    return files().exists(path);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return files().list(directory);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    files().createDirectories(directory);
  }

  @Override
  public StoredFile open(Path file, Access access) throws IOException {
    return files().open(file, access);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    files().rename(from, to);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return files().usableBytes(directory);
  }

  @Override
  public boolean isMountPoint(Path directory) throws IOException {
    return files().isMountPoint(directory);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    files().syncDirectory(directory);
  }
}

package dev.etcdj.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// A small file system of its own, in memory, that a test can fill and free.
public record SmallDisk(Path folder) implements AutoCloseable {

  /// Mounts it over `folder`, which is made if need be. Where mounting is not allowed the test is
  /// skipped.
  public static SmallDisk mount(Path folder, int megabytes)
      throws IOException, InterruptedException {
    Files.createDirectories(folder);
    assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", folder.toString()),
        "needs the right to mount a small file system");
    return new SmallDisk(folder);
  }

  /// Mounts a ramfs, which has no size and must never be filled. Skips the test as [#mount] does.
  public static SmallDisk mountRamfs(Path folder) throws IOException, InterruptedException {
    Files.createDirectories(folder);
    assumeTrue(
        run("mount", "-t", "ramfs", "ramfs", folder.toString()), "needs the right to mount ramfs");
    return new SmallDisk(folder);
  }

  /// Takes all that is left.
  public void fill() {
    fill(ballast());
  }

  /// Has `file`, which lies on it, take all that is left.
  public void fill(Path file) {
    try (OutputStream out = Files.newOutputStream(file)) {
      byte[] block = new byte[1 << 12];
      while (true) {
        out.write(block);
      }
    } catch (IOException full) {
      // That is the point.
    }
  }

  /// Gives back what [#fill] took.
  public void free() throws IOException {
    Files.deleteIfExists(ballast());
  }

  /// Changes its size (`size=…m`) or what is allowed on it (`noexec`).
  public void remount(String option) throws IOException, InterruptedException {
    if (!run("mount", "-o", "remount," + option, folder.toString())) {
      throw new IOException("cannot be mounted with " + option + ": " + folder);
    }
  }

  private Path ballast() {
    return folder.resolve("ballast");
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    run("umount", "-l", folder.toString());
  }
}

package dev.etcdj.testkit;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// How the tests start a member's JVM. They do so hundreds of times, so it gets a start cache, as
/// from `bin/etcd-j`.
final class MemberJvm {
  /// What LMDB and Netty need opened, as `bin/etcd-j` passes it.
  private static final List<String> JVM_ACCESS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  /// Less work at a start, as in the launchers. Without C2, method profiles are of no use.
  private static final List<String> QUICK_START =
      List.of(
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:ArchiveRelocationMode=0",
          "-XX:-AOTRecordTraining",
          "-XX:-AOTReplayTraining",
          "-Djnr.ffi.x86asm.enabled=false",
          "-Dio.netty.jfr.enabled=false");

  private static final String MAIN = "dev.etcdj.server.main.Main";
  private static final String TRAINING = "dev.etcdj.training.ServerAotTraining";

  /// Up to the main class.
  static final List<String> COMMAND = command();

  private MemberJvm() {}

  private static List<String> command() {
    Path cache = Path.of("target", "member.aot").toAbsolutePath();
    return java(prepare(cache) ? "-XX:AOTCache=" + cache : "-Xshare:auto", MAIN);
  }

  /// Test JVMs share the cache until a jar or an option changes. They may run at the same time.
  private static boolean prepare(Path cache) {
    Path keyFile = Path.of(cache + ".key");
    String key =
        java("", MAIN)
            + " "
            + Runtime.version()
            + classPath().stream().map(entry -> new File(entry).lastModified()).toList();
    try (FileChannel lockFile = FileChannel.open(Path.of(cache + ".lock"), CREATE, WRITE);
        FileLock _ = lockFile.lock()) {
      if (Files.exists(cache) && Files.exists(keyFile) && Files.readString(keyFile).equals(key)) {
        return true;
      }
      Files.deleteIfExists(keyFile);
      if (!train(cache)) {
        return false;
      }
      Files.writeString(keyFile, key);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Fails where the modules are not packaged: a cache is made of jars.
  private static boolean train(Path cache) {
    try {
      Process training =
          new ProcessBuilder(java("-XX:AOTCacheOutput=" + cache, TRAINING))
              .redirectErrorStream(true)
              .redirectOutput(new File(cache + ".log"))
              .start();
      boolean ended = training.waitFor(6, TimeUnit.MINUTES);
      return training.destroyForcibly().waitFor() == 0 && ended;
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("cannot run a JVM", e);
    }
  }

  private static List<String> classPath() {
    List<String> classPath =
        new ArrayList<>(List.of(System.getProperty("java.class.path").split(":")));
    classPath.removeIf(entry -> Path.of(entry).startsWith(Path.of("").toAbsolutePath()));
    classPath.addAll(trainingJars(classPath));
    return classPath;
  }

  /// The jar of the training lies beside the server's, if the server is packaged.
  private static List<String> trainingJars(List<String> classPath) {
    return classPath.stream()
        .filter(entry -> new File(entry).getName().matches("etcd-j-server-.*\\.jar"))
        .map(server -> server.replaceFirst("\\.jar$", "-training.jar"))
        .toList();
  }

  private static List<String> java(String cache, String main) {
    List<String> java = new ArrayList<>();
    java.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    java.addAll(JVM_ACCESS);
    java.addAll(QUICK_START);
    java.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", "-ea"));
    java.addAll(List.of(cache, "-Xlog:disable", "-cp", String.join(":", classPath())));
    java.add(main);
    return List.copyOf(java);
  }
}

package dev.etcdj.conformance;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// Real etcd, as a process.
final class EtcdProcess extends Target {
  private static final String VERSION = "3.7.5";

  private static final Set<EtcdProcess> RUNNING = ConcurrentHashMap.newKeySet();
  private static final LongAdder CPU_NANOS_OF_ENDED = new LongAdder();

  static {
    // They end with a test run that is killed.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> RUNNING.forEach(s -> s.process.destroyForcibly())));
  }

  private final Process process;

  private EtcdProcess(Process process, Path folder, Seat seat, Listener listener) {
    super("etcd", folder, seat, listener);
    this.process = process;
  }

  static EtcdProcess start(Path binary, Listener listener)
      throws IOException, GeneralSecurityException {
    return start(binary, listener, Seat.alone());
  }

  static EtcdProcess start(Path binary, Listener listener, Seat seat, String... furtherFlags)
      throws IOException, GeneralSecurityException {
    Path folder = newFolder("etcd");
    List<String> command = new ArrayList<>();
    command.add(binary.toString());
    command.addAll(flags(folder, seat, listener));
    command.addAll(List.of(furtherFlags));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    // It is asked one thing at a time, so more threads would only look for work; and its heap is
    // so small that it would be collected all the time.
    builder.environment().putIfAbsent("GOMAXPROCS", "1");
    builder.environment().putIfAbsent("GOGC", "1600");
    Process process = builder.start();
    EtcdProcess server = new EtcdProcess(process, folder, seat, listener);
    RUNNING.add(server);
    return server;
  }

  /// The binary: the one named by the system property `oracle.etcd`, else what
  /// `testing/oracle/build` has left in its cache folder.
  static Optional<Path> binary() {
    String named = System.getProperty("oracle.etcd");
    if (named != null && !named.isEmpty()) {
      return Optional.of(Path.of(named));
    }
    String cache = System.getenv("XDG_CACHE_HOME");
    Path base =
        cache == null || cache.isEmpty()
            ? Path.of(System.getProperty("user.home"), ".cache")
            : Path.of(cache);
    Path built = base.resolve("etcd-j/oracle-" + VERSION + "/etcd");
    return Files.isExecutable(built) ? Optional.of(built) : Optional.empty();
  }

  /// CPU time that all servers of this kind have taken, up to now.
  static long cpuNanos() {
    return CPU_NANOS_OF_ENDED.sum() + RUNNING.stream().mapToLong(EtcdProcess::ownCpuNanos).sum();
  }

  private long ownCpuNanos() {
    return process.info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
  }

  @Override
  void stop() throws InterruptedException {
    if (RUNNING.remove(this)) {
      CPU_NANOS_OF_ENDED.add(ownCpuNanos());
    }
    process.destroyForcibly();
    process.waitFor();
  }
}

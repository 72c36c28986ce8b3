package dev.etcdj.conformance;

import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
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
    Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(s -> s.process.close())));
  }

  private final MemberProcess process;

  private EtcdProcess(MemberProcess process, Listener listener) {
    super("etcd", process.spec(), listener);
    this.process = process;
  }

  static EtcdProcess start(Path binary, Listener listener)
      throws IOException, GeneralSecurityException {
    return start(binary, listener, newSpec(listener, List.of()));
  }

  static EtcdProcess start(Path binary, Listener listener, MemberSpec spec) throws IOException {
    MemberProcess process = new MemberProcess(spec, List.of(binary.toString()));
    // It is asked one thing at a time, so more threads would only look for work; and its heap is
    // so small that it would be collected all the time.
    process.under("env", variable("GOMAXPROCS", "1"), variable("GOGC", "1600")).start();
    EtcdProcess server = new EtcdProcess(process, listener);
    RUNNING.add(server);
    return server;
  }

  private static String variable(String name, String fallback) {
    return name + "=" + System.getenv().getOrDefault(name, fallback);
  }

  /// The binary: the one named by the system property `oracle.etcd`, else what
  /// `testing/kit/oracle/build` has left in its cache folder.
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
    return ProcessHandle.of(process.pid())
        .flatMap(handle -> handle.info().totalCpuDuration())
        .map(Duration::toNanos)
        .orElse(0L);
  }

  @Override
  String lastWords() throws IOException {
    String all = process.logText();
    return all.substring(Math.max(0, all.length() - 8_000));
  }

  @Override
  void stop() {
    if (RUNNING.remove(this)) {
      CPU_NANOS_OF_ENDED.add(ownCpuNanos());
    }
    process.close();
  }
}

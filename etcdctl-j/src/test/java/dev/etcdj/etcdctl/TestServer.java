package dev.etcdj.etcdctl;

import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/// A server process of one member with an empty data directory.
///
/// The program is the system property `etcdj.test.server`, else `oracle.etcd`: a program that takes
/// etcd's flags, with arguments of its own if need be. Without either, tests that want it are
/// skipped and say so.
final class TestServer implements AutoCloseable {
  private final MemberProcess process;

  private TestServer(MemberProcess process) {
    this.process = process;
  }

  /// Starts one and waits until it answers.
  ///
  /// Its ports are always the same: member and cluster id follow from the peer URL, and both stand
  /// in recorded answers.
  static TestServer start(String... flags) {
    return start(
        Integer.getInteger("etcdj.test.clientPort", 23748),
        Integer.getInteger("etcdj.test.peerPort", 23749),
        flags);
  }

  /// Starts another one beside it.
  ///
  /// @param flags further ones; `{client}` stands for its client URL
  static TestServer startAnother(String... flags) {
    return start(freePort(), freePort(), flags);
  }

  private static int freePort() {
    try {
      return FreePorts.next();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static TestServer start(int clientPort, int peerPort, String... flags) {
    String program = System.getProperty("etcdj.test.server", System.getProperty("oracle.etcd", ""));
    Assumptions.assumeFalse(
        program.isBlank(), "no server: set -Detcdj.test.server=… or -Doracle.etcd=…");
    try {
      Path folder = Files.createTempDirectory("etcdctl-j-golden");
      MemberSpec spec = new MemberSpec("n1", folder.resolve("data"), clientPort, peerPort);
      Stream.of(flags).forEach(flag -> spec.set(flag.replace("{client}", spec.clientUrl())));
      MemberProcess process = new MemberProcess(spec, List.of(program.split(" ")));
      process.start();
      process.awaitHealthy(Duration.ofSeconds(30));
      return new TestServer(process);
    } catch (Exception e) {
      throw new IllegalStateException("the server did not start", e);
    }
  }

  /// `host:port` of its client side.
  String endpoint() {
    return "127.0.0.1:" + process.spec().clientPort();
  }

  @Override
  public void close() {
    process.close();
    try (Stream<Path> files = Files.walk(process.spec().dataDir().getParent())) {
      files.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

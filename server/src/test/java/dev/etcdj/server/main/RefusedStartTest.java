package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a process that refuses to start says why, whether or not it has read its log settings
/// and whatever its log level is. Method: the real process, because it sets up its own logging.
class RefusedStartTest {
  /// Refused after everything that these tests are about, so that no member ever listens.
  private static final String GUARD = "--tls-min-version=none";

  @TempDir Path folder;

  @Test
  void beforeTheLogSettingsAreRead() throws Exception {
    assertRefused(
        "for ETCD_QUOTA_BACKEND_BYTES: parse error",
        Map.of("ETCD_QUOTA_BACKEND_BYTES", "8 gigs"),
        GUARD);
    assertRefused("open absent.yml: no such file", Map.of(), "--config-file=absent.yml");
  }

  @Test
  void atALogLevelThatHidesWarnings() throws Exception {
    assertRefused("unexpected TLS version", Map.of(), GUARD, "--log-level=fatal");
  }

  @Test
  void withAnEmptyListOfLogOutputs() throws Exception {
    assertRefused("unexpected TLS version", Map.of(), GUARD, "--log-outputs=");
  }

  @Test
  void aBusyPeerPortLeavesNoDataDirectory() throws Exception {
    try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + busy.getLocalPort();
      assertRefused(
          "\"msg\":\"failed to start\",\"error\":\"listen tcp "
              + address
              + ": bind: address already in use\",\"hint\":\"stop the program",
          Map.of(),
          "--data-dir=data",
          "--listen-peer-urls=http://" + address,
          "--listen-client-urls=http://127.0.0.1:0",
          "--advertise-client-urls=http://127.0.0.1:0");
    }
    assertFalse(Files.exists(folder.resolve("data")));
  }

  @Test
  void onlyAnErrorAboutTheClusterIsCalledAFailedDiscovery() throws Exception {
    String listen = "--listen-client-urls=http://127.0.0.1:0";
    String advertise = "--advertise-client-urls=http://127.0.0.1:0";
    String peers = "--listen-peer-urls=http://127.0.0.1:0";
    assertRefused(
        "\"msg\":\"failed to start\",\"error\":\"--auth-file absent.yml",
        Map.of(),
        listen,
        advertise,
        peers,
        "--auth-file=absent.yml");
    assertRefused(
        "\"msg\":\"discovery failed\",\"error\":\"couldn't find local name",
        Map.of(),
        listen,
        advertise,
        peers,
        "--initial-cluster=other=http://127.0.0.1:0");
  }

  /// Runs a member, and a thread that fails once the member's start has begun.
  static final class WithFailingThread {
    public static void main(String[] arguments) {
      Thread.ofPlatform()
          .name("planted")
          .daemon()
          .start(
              () -> {
                while (Thread.getDefaultUncaughtExceptionHandler() == null) {
                  LockSupport.parkNanos(1_000_000);
                }
                throw new IllegalStateException();
              });
      Main.main(arguments);
    }
  }

  @Test
  void whenAnyThreadFailsDuringTheStart() throws Exception {
    assertRefused(
        WithFailingThread.class,
        "\"msg\":\"failed to start\",\"thread\":\"planted\"",
        Map.of(),
        "--listen-client-urls=http://127.0.0.1:0",
        "--advertise-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=http://127.0.0.1:0");
  }

  private void assertRefused(String reason, Map<String, String> variables, String... arguments)
      throws Exception {
    assertRefused(Main.class, reason, variables, arguments);
  }

  private void assertRefused(
      Class<?> main, String reason, Map<String, String> variables, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(main.getName());
    command.addAll(List.of(arguments));
    Path output = folder.resolve("output");
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
    builder.environment().putAll(variables);
    Process process = builder.redirectError(output.toFile()).start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the process did not exit");
    } finally {
      process.destroyForcibly();
    }
    String printed = Files.readString(output);
    assertTrue(printed.contains(reason), () -> "printed: " + printed);
    assertEquals(1, process.exitValue(), printed);
  }
}

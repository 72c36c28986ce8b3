package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: systemd sees of a member what it sees of etcd. The member sends `READY=1`, also
/// without Netty's native library, and after a clean shutdown it is killed by SIGTERM.
///
/// Method: `Process` gives 143 both for that signal and for the exit code. So the member gets a
/// parent that never reaps it, and the test reads its wait status from `/proc`.
class SystemdProcessTest {
  private static final int SIGTERM = 15;

  @TempDir Path folder;

  @Test
  @Timeout(180)
  void aMemberReportsReadinessAndStopsCleanly() throws Exception {
    String socket = folder.resolve("notify").toString();
    ProcessBuilder builder =
        new ProcessBuilder(
                "sh",
                "-c",
                "\"$@\" >log 2>&1 & echo $!; exec sleep 600",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + Path.of("../bin/lib/jvm-access.options").toAbsolutePath(),
                "-XX:TieredStopAtLevel=1",
                "-Dio.netty.transport.noNative=true",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0")
            .directory(folder.toFile());
    builder.environment().put("NOTIFY_SOCKET", socket);
    try (NotifySocket systemd = new NotifySocket(socket)) {
      Process parent = builder.start();
      try {
        long pid = Long.parseLong(parent.inputReader().readLine());
        assertEquals("READY=1", systemd.awaitMessage());
        assertTrue(ProcessHandle.of(pid).orElseThrow().destroy());
        assertEquals(SIGTERM, awaitWaitStatus(pid));
        String log = Files.readString(folder.resolve("log"));
        assertTrue(log.contains("closed etcd server"), log);
      } finally {
        parent.descendants().forEach(ProcessHandle::destroyForcibly);
        parent.destroyForcibly().waitFor();
      }
    }
  }

  /// The member reads its configuration from a FIFO, so it is still starting when the signal comes.
  @Test
  @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aSignalDuringTheStartIsLogged() throws Exception {
    Path fifo = folder.resolve("config");
    assertEquals(0, new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor());
    Path log = folder.resolve("log");
    Process member =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + Path.of("../bin/lib/jvm-access.options").toAbsolutePath(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + folder,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--config-file=" + fifo)
            .redirectError(log.toFile())
            .start();
    try (OutputStream config = Files.newOutputStream(fifo)) {
      config.write('['); // An empty file would start a member on the default ports.
      member.destroy();
      assertEquals(128 + SIGTERM, member.waitFor());
    } finally {
      member.destroyForcibly();
    }
    String printed = Files.readString(log);
    assertTrue(
        printed.contains("\"received signal; shutting down\",\"signal\":\"terminated\""), printed);
  }

  /// The status as `waitpid` gives it: a signal's number, or 256 times an exit code.
  private static int awaitWaitStatus(long pid) throws IOException, InterruptedException {
    while (true) {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      // The fields from the third on; see proc_pid_stat(5) for state, num_threads and exit_code.
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).strip().split(" ", -1);
      if (fields[0].equals("Z") && fields[20 - 3].equals("1")) {
        return Integer.parseInt(fields[52 - 3]);
      }
      Thread.sleep(20);
    }
  }
}

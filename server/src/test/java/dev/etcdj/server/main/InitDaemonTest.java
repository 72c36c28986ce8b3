package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a datagram socket like systemd's receives `READY=1`, by path and by abstract name.
class InitDaemonTest {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"", "@"})
  void systemdIsTold(String prefix) throws Exception {
    String socket = prefix + folder.resolve("notify");
    try (NotifySocket systemd = new NotifySocket(socket)) {
      InitDaemon.notifyReady(socket);
      assertEquals("READY=1", systemd.awaitMessage());
    }
  }

  @Test
  void aFailureNamesItsCause() {
    String missing = folder.resolve("missing").toString();
    assertTrue(failure(missing).startsWith("sendto: "), failure(missing));
    assertEquals("the name is longer than 108 bytes", failure("/" + "x".repeat(108)));
  }

  private static String failure(String socket) {
    return assertThrows(IOException.class, () -> InitDaemon.send(socket, "READY=1")).getMessage();
  }
}

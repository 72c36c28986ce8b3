package dev.etcdj.server.main;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.etcdj.wal.io.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells systemd that the member serves. A unit of `Type=notify` waits for that message, and
/// kills a process that does not send it.
///
/// The JDK has no Unix datagram sockets, and Netty's need a native library that cannot be loaded
/// on every host. So this class calls the C library, with the constants of Linux.
final class InitDaemon {
  private static final Logger LOG = LoggerFactory.getLogger(InitDaemon.class);
  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;

  /// The size of `sun_path` in `struct sockaddr_un`.
  private static final int MAX_PATH_BYTES = 108;

  private InitDaemon() {}

  /// Sends `READY=1`. A failure is logged, and the member keeps running.
  ///
  /// @param socket the value of `NOTIFY_SOCKET`: a path, `@` and an abstract name, or empty
  static void notifyReady(String socket) {
    LOG.info("notifying init daemon");
    try {
      if (!socket.isEmpty()) {
        send(socket, "READY=1");
      }
      LOG.info("successfully notified init daemon");
    } catch (IOException e) {
      LOG.atError()
          .addKeyValue("error", "dial unixgram " + socket + ": " + e.getMessage())
          .log("failed to notify systemd for readiness");
    }
  }

  /// Sends one datagram.
  ///
  /// @throws IOException with the system call that failed and its reason
  static void send(String socket, String message) throws IOException {
    byte[] path = socket.replaceFirst("^@", "\0").getBytes(StandardCharsets.UTF_8);
    if (path.length > MAX_PATH_BYTES) {
      throw new IOException("the name is longer than " + MAX_PATH_BYTES + " bytes");
    }
    int descriptor = Libc.require("socket", (int) AF_UNIX, SOCK_DGRAM, 0);
    try (Arena arena = Arena.ofConfined()) {
      // The length is exact, because trailing zeros would be part of an abstract name.
      MemorySegment address = arena.allocate(Short.BYTES + path.length, Short.BYTES);
      address.set(JAVA_SHORT, 0, AF_UNIX);
      MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
      MemorySegment data = arena.allocateFrom(JAVA_BYTE, message.getBytes(StandardCharsets.UTF_8));
      Libc.require(
          "sendto", descriptor, data, data.byteSize(), 0, address, (int) address.byteSize());
    } finally {
      Libc.require("close", descriptor);
    }
  }
}

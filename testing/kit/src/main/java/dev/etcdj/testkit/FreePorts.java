package dev.etcdj.testkit;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Ports for servers that a test starts as processes.
public final class FreePorts {
  private static final int ATTEMPTS = 100;

  /// Byte N of this file is locked once port N was given out, because its server may not listen
  /// yet. Test JVMs that run at the same time share the file, and their locks end with them.
  private static @Nullable FileChannel given;

  private FreePorts() {}

  /// A port that nobody listens on and no other test was given, below those that the system
  /// gives to outgoing connections: one of them could take it before the server does. It is also
  /// below the fixed ports of the test scripts, which may run at the same time.
  ///
  /// @throws BindException when none was found
  public static int next() throws IOException {
    for (int attempt = 0; ; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(11_000, 23_000);
      if (!reserve(port)) {
        continue;
      }
      try (ServerSocket socket = new ServerSocket(port)) {
        return socket.getLocalPort();
      } catch (BindException taken) {
        if (attempt == ATTEMPTS) {
          throw taken;
        }
      }
    }
  }

  private static synchronized boolean reserve(int port) throws IOException {
    if (given == null) {
      String name = "etcd-j-test-ports-" + System.getProperty("user.name");
      Path file = Path.of(System.getProperty("java.io.tmpdir"), name);
      given = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }
    try {
      return given.tryLock(port, 1, false) != null;
    } catch (OverlappingFileLockException givenInThisJvm) {
      return false;
    }
  }
}

package dev.etcdj.testkit;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/// Ports for servers that a test starts as processes.
public final class FreePorts {
  private static final int ATTEMPTS = 100;

  /// Given out already: whoever has one may not listen there yet.
  private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

  private FreePorts() {}

  /// A port that nobody listens on and nobody else here was given, below those that the system
  /// gives to outgoing connections: one of them could take it before the server does. It is also
  /// below the fixed ports of the test scripts, which may run at the same time.
  ///
  /// @throws BindException when none was found
  public static int next() throws IOException {
    for (int attempt = 0; ; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(11_000, 23_000);
      if (!GIVEN.add(port)) {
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
}

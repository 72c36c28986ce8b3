package dev.etcdj.server.observability.logging;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.slf4j.bridge.SLF4JBridgeHandler;

/// gRPC writes to the JDK's own log, which prints plain text with stack traces to the terminal.
/// Here its lines join ours.
public final class JavaUtilLogging {
  /// Warns, per stream and per frame, of what a client did to its own connection: that it left
  /// before it had read its answer, say. Kept because the JDK forgets levels of loggers that nobody
  /// holds.
  private static final Logger CONNECTIONS = Logger.getLogger("io.grpc.netty");

  private JavaUtilLogging() {}

  /// From now on, for the whole process.
  public static void redirect() {
    CONNECTIONS.setLevel(Level.SEVERE);
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
  }
}

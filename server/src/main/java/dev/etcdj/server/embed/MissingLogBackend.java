package dev.etcdj.server.embed;

import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLoggerFactory;

/// Uses the JDK's logger for what a program without an SLF4J backend must not miss.
final class MissingLogBackend {
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private MissingLogBackend() {}

  /// Without a backend, warns once per JVM that logs are discarded, and logs a member's failure.
  static void report(CompletableFuture<Throwable> failure) {
    if (!(LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory)) {
      return;
    }
    System.Logger log = System.getLogger("dev.etcdj");
    // With this property, SLF4J omits its own warning too.
    boolean isIntended = "ERROR".equalsIgnoreCase(System.getProperty("slf4j.internal.verbosity"));
    if (!isIntended && !WARNED.getAndSet(true)) {
      log.log(
          Level.WARNING,
          "etcd-j's logs are discarded, because SLF4J has no backend; add a dependency such as"
              + " ch.qos.logback:logback-classic");
    }
    var _ =
        failure.thenAccept(cause -> log.log(Level.ERROR, "the etcd-j member has stopped", cause));
  }
}

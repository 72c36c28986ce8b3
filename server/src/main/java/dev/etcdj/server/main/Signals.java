package dev.etcdj.server.main;

import dev.etcdj.server.observability.logging.ExitLog;
import dev.etcdj.server.observability.logging.ProcessLog;
import dev.etcdj.wal.io.Libc;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import org.slf4j.LoggerFactory;

/// SIGTERM and SIGINT. The JVM's own shutdown hooks do not say which signal came, and run while
/// the process is already ending.
///
/// `sun.misc.Signal` is supported (module jdk.unsupported), but naming it in source is a warning
/// that cannot be turned off; so it is looked up.
final class Signals {
  private static final Map<String, String> WORDS = Map.of("TERM", "terminated", "INT", "interrupt");

  /// A shell reports a process that a signal killed as this plus the signal's number.
  private static final int KILLED = 128;

  private static final long SIG_DFL = 0;
  private static final Duration MAX_LOG_WAIT = Duration.ofSeconds(2);

  /// Receives a signal's name in etcd's words and its number.
  @FunctionalInterface
  interface Handler {
    void received(String signal, int number);
  }

  private Signals() {}

  /// What a process ends with after a signal. The first process of a container cannot die from one,
  /// and what started the container takes another status than 0 for a failure; etcd does the same.
  static int exitStatus(long pid, int number) {
    return pid == 1 ? 0 : KILLED + number;
  }

  /// Exits at once. With the status of a signal, the process is killed by that signal, as etcd is:
  /// systemd counts death by SIGTERM as a clean stop, but exit code 143 as a failure.
  static void exit(int status) {
    try {
      if (status > KILLED) {
        int number = status - KILLED;
        // It returns an address, whose lower half can look like an error.
        var _ = Libc.call("signal", number, SIG_DFL);
        Libc.require("raise", number);
      }
    } catch (IOException e) {
      // The exit code below names the signal, too.
    } finally {
      Runtime.getRuntime().halt(status);
    }
  }

  /// Lets SIGTERM, SIGINT and SIGHUP kill the process after one log line, until [#onTerminate] is
  /// called. The JVM's own handler would turn the signal into an exit code.
  static void exitOnSignal() {
    Handler exit =
        (signal, number) -> {
          try {
            logBriefly(signal);
          } finally {
            exit(exitStatus(ProcessHandle.current().pid(), number));
          }
        };
    handle(WORDS, exit);
    handle(Map.of("HUP", "hangup"), exit);
  }

  /// A log that blocks, such as a full pipe, must not keep the process alive.
  private static void logBriefly(String signal) {
    Runnable log =
        () -> {
          ProcessLog.useDefaultsIfUnset();
          ExitLog.atWarn(LoggerFactory.getLogger(Signals.class))
              .addKeyValue("signal", signal)
              .log("received signal; shutting down");
        };
    try {
      var _ = Thread.ofPlatform().name("exit-log").daemon().start(log).join(MAX_LOG_WAIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Replaces the handling of SIGTERM and SIGINT.
  static void onTerminate(Handler handler) {
    handle(WORDS, handler);
  }

  @SuppressWarnings("ReferenceEquality") // Identity is what a listener is compared by.
  private static void handle(Map<String, String> words, Handler handler) {
    try {
      Class<?> signalType = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      for (Map.Entry<String, String> word : words.entrySet()) {
        Object signal = signalType.getConstructor(String.class).newInstance(word.getKey());
        int number = (int) signalType.getMethod("getNumber").invoke(signal);
        Object listener =
            Proxy.newProxyInstance(
                Signals.class.getClassLoader(),
                new Class<?>[] {handlerType},
                (self, method, arguments) ->
                    switch (method.getName()) {
                      case "handle" -> {
                        handler.received(word.getValue(), number);
                        yield null;
                      }
                      case "hashCode" -> System.identityHashCode(self);
                      case "equals" -> self == arguments[0];
                      default -> "signal listener";
                    });
        signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, listener);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("every JVM has sun.misc.Signal", e);
    }
  }
}

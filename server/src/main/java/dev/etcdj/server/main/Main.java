package dev.etcdj.server.main;

import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.host.ProgramName;
import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.cluster.corruption.ReplicaDiffersException;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ProcessText;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryImport;
import dev.etcdj.server.member.MemberEnd;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.server.observability.debug.SecretArguments;
import dev.etcdj.server.observability.logging.ExitLog;
import dev.etcdj.server.observability.logging.JavaUtilLogging;
import dev.etcdj.server.observability.logging.Markers;
import dev.etcdj.server.observability.logging.ProcessLog;
import java.lang.ref.Reference;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Runs a member as a process. Exit status: 0 after printing what was asked for and for a member
/// that was removed from its cluster, so that nothing starts it again, 2 for a command
/// line that cannot be parsed, 1 for settings or data that cannot be used and for a member that
/// failed or could not be closed; after a signal, the signal's own (0 for the first process of a
/// container).
public final class Main {
  static {
    ProgramName.nameProcess();
    Preloading.begin(); // before the logger, which takes as long
  }

  private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(Main.class);

  /// A signal's handler holds it until the process exits. A member that leaves its cluster after
  /// SIGTERM asks for a restart, which must not happen then.
  private static final Object STOPPING = new Object();

  private Main() {}

  public static void main(String[] arguments) {
    Signals.exitOnSignal();
    JavaUtilLogging.redirect();
    ProxyCommands.run(List.of(arguments)).ifPresent(System::exit);
    ServerConfig config;
    try {
      Optional<String> undecoded = ProcessText.problem(List.of(arguments), System.getenv());
      if (undecoded.isPresent()) {
        throw ConfigException.refused(undecoded.get());
      }
      switch (new ConfigLoader(System.getenv(), Version.text(), ProcessLog::use).load(arguments)) {
        case ConfigLoader.Request.Print(String text) -> {
          System.out.print(text);
          return;
        }
        case ConfigLoader.Request.Run(ServerConfig given) -> config = given;
      }
    } catch (ConfigException e) {
      refuse(e);
      return;
    }
    var healthAddress = HealthAddress.publish(config);
    Next next;
    do {
      next = run(config, List.of(arguments));
    } while (next instanceof Next.Start);
    Reference.reachabilityFence(healthAddress);
    System.exit(((Next.Exit) next).status());
  }

  /// What the process does when its member has ended.
  private sealed interface Next {
    record Start() implements Next {}

    record Exit(int status) implements Next {}
  }

  /// The grammar's refusals are for a person at a terminal; a check's are a log line like any
  /// other.
  private static void refuse(ConfigException e) {
    ProcessLog.useDefaultsIfUnset();
    switch (e.kind()) {
      case GRAMMAR -> {
        System.err.println(e.getMessage());
        System.err.print(ConfigLoader.usage());
      }
      case CHECK ->
          ExitLog.atWarn(LOG).addKeyValue("error", FileErrors.describe(e)).log(e.kind().logLine());
      case START -> fatal("error", e);
      case SHADOWED -> fatal("environment-variable", e);
    }
    System.exit(e.exitCode());
  }

  private static void fatal(String key, ConfigException e) {
    LOG.atError()
        .addMarker(Markers.FATAL)
        .addKeyValue(key, FileErrors.describe(e))
        .log(e.kind().logLine());
  }

  private static void logRefusedStart(String error) {
    StartFailure failure = StartFailure.of(error);
    LoggingEventBuilder line = LOG.atError().addMarker(Markers.FATAL).addKeyValue("error", error);
    (failure.hint().isEmpty() ? line : line.addKeyValue("hint", failure.hint()))
        .log(failure.message());
  }

  private static Next run(ServerConfig config, List<String> arguments) {
    RunningMember server;
    // The start may be waiting for the thread that fails, and would wait forever.
    Thread.setDefaultUncaughtExceptionHandler(Main::exitAfterFailedStart);
    try {
      LOG.atInfo().addKeyValue("args", SecretArguments.redact(arguments)).log("Running: ");
      server = RunningMember.start(config, RunningMember.SYSTEM_CLOCK, DirectoryImport::open);
    } catch (StartException e) {
      logRefusedStart(FileErrors.describe(e));
      return new Next.Exit(1);
    } catch (RuntimeException | Error e) {
      // Uncaught, it would miss the log, and threads that have started would keep the process.
      LOG.atError().addMarker(Markers.FATAL).setCause(e).log("failed to start");
      return new Next.Exit(1);
    }
    var _ =
        server
            .ready()
            .whenComplete((_, _) -> Thread.setDefaultUncaughtExceptionHandler(Main::logUncaught));
    Runnable closing = server::close;
    Signals.onTerminate((name, number) -> stop(closing, name, number));
    String initDaemon = System.getenv("NOTIFY_SOCKET");
    if (initDaemon != null) {
      var _ = server.ready().thenRunAsync(() -> InitDaemon.notifyReady(initDaemon));
    }
    return switch (server.ended().join()) {
      case MemberEnd.Restart _ -> {
        synchronized (STOPPING) {
          yield close(closing, 0) == 0 ? new Next.Start() : new Next.Exit(1);
        }
      }
      case MemberEnd.Failed(MemberRemovedException _) -> new Next.Exit(close(closing, 0));
      case MemberEnd.Failed(MemberReplacedException _) -> new Next.Exit(close(closing, 1));
      case MemberEnd.Failed(MemberCorruptException _) ->
          close(closing, 0) == 0 && requestRefetch(config) ? new Next.Start() : new Next.Exit(1);
      case MemberEnd.Failed(ReplicaDiffersException differs) -> {
        var _ = close(closing, 0) == 0 && differs.isConfirmed() && requestRefetch(config);
        yield new Next.Exit(1);
      }
      case MemberEnd.Failed _ -> new Next.Exit(1);
    };
  }

  private static void exitAfterFailedStart(Thread thread, Throwable cause) {
    LOG.atError()
        .addMarker(Markers.FATAL)
        .addKeyValue("thread", thread.getName())
        .setCause(cause)
        .log("failed to start");
    System.exit(1);
  }

  /// The threads that a running member depends on report their own failures. Any other thread
  /// served one request or one task, which must not stop the member.
  private static void logUncaught(Thread thread, Throwable cause) {
    LOG.atError()
        .addKeyValue("thread", thread.getName())
        .setCause(cause)
        .log("a thread has failed");
  }

  private static boolean requestRefetch(ServerConfig config) {
    DataDir dir = DataDir.of(config.storage());
    try {
      var _ = RefetchRequest.write(dir.root(), dir.wal());
      return true;
    } catch (StartException | StorageException e) {
      LOG.atError()
          .addMarker(Markers.FATAL)
          .addKeyValue("error", FileErrors.describe(e))
          .log("cannot request a refetch of all data");
      return false;
    }
  }

  private static void stop(Runnable closing, String signal, int number) {
    LOG.atInfo().addKeyValue("signal", signal).log("received signal; shutting down");
    int status = Signals.exitStatus(ProcessHandle.current().pid(), number);
    synchronized (STOPPING) {
      Signals.exit(close(closing, status));
    }
  }

  /// Ends what runs. A disk that fails now must not keep the process: nothing runs in it any more,
  /// and what was acknowledged is durable already (`MainTest`).
  ///
  /// @return `status`, or 1 when closing failed
  static int close(Runnable closing, int status) {
    try {
      closing.run();
      return status;
    } catch (RuntimeException | Error failure) {
      LOG.atError().addMarker(Markers.FATAL).setCause(failure).log("failed to close etcd server");
      return 1;
    }
  }
}

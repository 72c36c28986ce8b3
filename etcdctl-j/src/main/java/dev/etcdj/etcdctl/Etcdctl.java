package dev.etcdj.etcdctl;

import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.ProcessInput;
import dev.etcdj.etcdctl.console.StandardStream;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.proto.host.ProgramName;
import java.io.FileDescriptor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The command line client.
public final class Etcdctl {
  private Etcdctl() {}

  /// Runs one command and ends the process with its exit code.
  public static void main(String[] args) {
    ProgramName.nameProcess();
    List<String> arguments;
    Map<String, String> environment;
    try {
      arguments = ProcessInput.arguments(List.of(args));
      environment = ProcessInput.environment(System.getenv());
    } catch (Failure failure) {
      System.err.println("Error: " + failure.text());
      System.exit(failure.exitCode());
      return;
    }
    CompletableFuture<Void> brokenPipe = new CompletableFuture<>();
    Console console =
        new Console(
            System.in,
            new StandardStream(FileDescriptor.out, () -> brokenPipe.complete(null)),
            new StandardStream(FileDescriptor.err, () -> brokenPipe.complete(null)),
            environment);
    var _ = brokenPipe.thenRun(() -> endWithoutReader(console));
    Runtime.getRuntime().addShutdownHook(new Interruption(console, Thread.currentThread()));
    int exit = run(arguments, console);
    SharedEventLoops.stopBeforeExit();
    // Nothing is left to tidy that the end of the process does not.
    Runtime.getRuntime().halt(brokenPipe.isDone() ? Failure.BROKEN_PIPE : exit);
  }

  /// A command that holds something, such as a lock, releases it first.
  private static void endWithoutReader(Console console) {
    if (!console.interruption().raise()) {
      System.exit(Failure.BROKEN_PIPE);
    }
  }

  /// Lets a command that a signal ends say its last word: the process lives until it has.
  private static final class Interruption extends Thread {
    private final Console console;
    private final Thread command;

    Interruption(Console console, Thread command) {
      super("interruption");
      this.console = console;
      this.command = command;
    }

    @Override
    public void run() {
      if (console.interruption().raise()) {
        try {
          command.join();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  /// Runs one command.
  ///
  /// @param args as typed, without the program's name
  /// @return the exit code
  public static int run(List<String> args, Console console) {
    try {
      CommandTree.Call call = CommandTree.find(args);
      CtlCommand command = call.command();
      if (command == null) {
        help(call, console);
      } else {
        run(command, call.rest(), console);
      }
      console.requireWritten();
      return 0;
    } catch (Failure failure) {
      if (!failure.text().isEmpty()) {
        console.errorLine("Error: " + failure.text());
      }
      return failure.exitCode();
    } catch (OutOfMemoryError e) {
      console.errorLine("Error: not enough memory: give the JVM more (JAVA_TOOL_OPTIONS=-Xmx4g)");
      return Failure.ERROR;
    } finally {
      console.flush();
    }
  }

  /// Returns the full names of all commands.
  public static List<String> commands() {
    return CommandTree.TABLE.names();
  }

  /// Prints a group's help. Unless the line asks for that, it fails: a script must not go on.
  private static void help(CommandTree.Call call, Console console) {
    Arguments arguments = CommandTree.WORDS.parse(call.words(), call.rest());
    if (call.words().equals(CommandTree.OPTIONS)) {
      Help.options(console);
      return;
    }
    Help.print(call, console);
    if (!arguments.is("help")) {
      throw new Failure(Failure.ERROR, "no command was given");
    }
  }

  private static void run(CtlCommand command, List<String> args, Console console) {
    List<String> own = args;
    List<String> executed = List.of();
    int dashes = args.indexOf("--");
    // Behind `--`, only `watch` has a program to run.
    if (command.name().equals("watch") && dashes >= 0) {
      own = args.subList(0, dashes);
      executed = args.subList(dashes + 1, args.size());
    }
    Arguments arguments = CommandTree.WORDS.parse(command.name(), own);
    if (arguments.is("help")) {
      Help.print(command, console);
      return;
    }
    arguments = arguments.with(arguments.positional(), List.copyOf(executed));
    try (Session session = new Session(console, arguments)) {
      try {
        command.action().run(arguments, session);
      } catch (Failure failure) {
        throw session.explained(failure);
      }
    }
  }
}

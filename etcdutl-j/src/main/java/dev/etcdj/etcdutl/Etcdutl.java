package dev.etcdj.etcdutl;

import static dev.etcdj.etcdutl.OfflineCommands.TABLE;
import static dev.etcdj.etcdutl.OfflineCommands.WORDS;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.StandardStream;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.command.member.SwapCheckCommand;
import dev.etcdj.etcdutl.offline.NewFileOwner;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.host.ProgramName;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ProcessText;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.logging.ProcessLog;
import java.io.FileDescriptor;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// The offline tool as a process. Exit status, as etcdutl's: 0; 1 when something is refused or
/// failed; 4 for an output format that does not exist; 128 for arguments that make no sense.
public final class Etcdutl {
  private final PrintStream out;
  private final PrintStream err;

  /// Prints answers to `out`, everything else to `err`.
  public Etcdutl(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  public static void main(String[] line) throws ConfigException {
    ProgramName.nameProcess();
    // Setting up the log would double the time that a help text takes.
    if (!asksForHelp(List.of(line))) {
      ProcessLog.use(ServerConfig.builder().logs(logs -> logs.format("console")).buildLogs());
    }
    // A command finishes its work on the data, even if nobody reads its output.
    AtomicBoolean brokenPipe = new AtomicBoolean();
    var stream = new StandardStream(FileDescriptor.out, () -> brokenPipe.set(true));
    PrintStream out = new PrintStream(stream, false, StandardCharsets.UTF_8);
    Etcdutl tool = new Etcdutl(out, System.err);
    int exit = tool.run(List.of(line));
    if (out.checkError() && exit == 0) {
      exit = brokenPipe.get() ? Failure.BROKEN_PIPE : tool.fail("cannot write the output");
    }
    System.exit(exit);
  }

  /// `--help` after a flag may be that flag's value.
  private static boolean asksForHelp(List<String> line) {
    return line.isEmpty()
        || List.of("help", "completion", "version").contains(line.getFirst())
        || line.stream()
            .filter(word -> word.startsWith("-"))
            .limit(1)
            .anyMatch(List.of("--help", "-h")::contains);
  }

  /// Runs one command.
  ///
  /// @param line as typed, without the program's name
  /// @return the exit status
  public int run(List<String> line) {
    try {
      Optional<String> undecoded = ProcessText.problem(line, Map.of());
      return undecoded.isPresent() ? fail(undecoded.get()) : execute(new ArrayList<>(line));
    } catch (Failure failure) {
      err.print("Error: " + FileErrors.describe(failure) + "\n");
      return failure.exitCode();
    } catch (OutOfMemoryError e) {
      return fail("not enough memory: give the JVM more (JAVA_TOOL_OPTIONS=-Xmx4g)");
    } catch (Exception failure) {
      // What is read was written by others; whatever is wrong with it is one line.
      return fail(FileErrors.describe(failure));
    }
  }

  private int execute(List<String> line) throws Exception {
    String name = WORDS.take(line);
    OfflineCommand command = TABLE.command(name);
    if (SwapCheckCommand.COMMAND.name().equals(name)) {
      SwapCheckCommand.separateMemberFlags(line);
    }
    int word = WORDS.nextWord(name, line);
    if (command == null && word >= 0) {
      return refuse(
          WORDS.unknown(TABLE.program(), name, line.get(word)),
          "Run '" + TABLE.path(name) + " --help' for usage.");
    }
    Arguments arguments;
    try {
      arguments = WORDS.parse(name, line);
      if (arguments.is("help")) {
        out.print(UsageText.of(TABLE, name));
        return 0;
      }
      if (command == null) {
        throw new Failure(Failure.ERROR, "no command was given");
      }
      command.check().accept(arguments);
    } catch (Failure failure) {
      return refuse(failure.text(), UsageText.of(TABLE, name));
    }
    try (var _ = new NewFileOwner(arguments.given().getOrDefault("data-dir", ""));
        var _ = new NewFileOwner(arguments.given().getOrDefault("wal-dir", ""))) {
      command.action().run(arguments, new CommandContext(out, err, arguments));
    }
    return 0;
  }

  /// etcdutl prints the error before and after its advice.
  private int refuse(String error, String advice) {
    return fail(error + "\n" + advice + "\nError: " + error);
  }

  private int fail(String text) {
    err.print("Error: " + text + "\n");
    return Failure.ERROR;
  }
}

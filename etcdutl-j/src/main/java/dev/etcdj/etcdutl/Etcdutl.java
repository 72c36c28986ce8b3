package dev.etcdj.etcdutl;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ProcessText;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.logging.ProcessLog;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;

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
    ProcessLog.use(ServerConfig.builder().logs(logs -> logs.format("console")).buildLogs());
    PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    int exit = new Etcdutl(out, System.err).run(List.of(line));
    out.flush();
    System.exit(exit);
  }

  /// Runs one command.
  ///
  /// @param line as typed, without the program's name
  /// @return the exit status
  public int run(List<String> line) {
    List<String> rest = new ArrayList<>(line);
    UtlRoot root = new UtlRoot(out, err);
    CommandLine command = UtlCommandLine.takeCommand(UtlCommandLine.of(root), rest);
    try {
      Optional<String> undecoded = ProcessText.problem(line, Map.of());
      if (undecoded.isPresent()) {
        return fail(undecoded.get());
      }
      if (command.getCommand() instanceof UtlCheck) {
        UtlCheck.separateMemberFlags(rest);
      }
      UtlCommandLine.parse(command, rest);
      if (!root.help && command.getCommand() instanceof UtlCommand action) {
        action.run(root);
      } else {
        out.print(UtlUsage.of(command));
      }
      return 0;
    } catch (UtlFailure failure) {
      err.print("Error: " + failure.text() + "\n");
      if (failure.isExplained()) {
        err.print(UtlUsage.of(command) + "\nError: " + failure.text() + "\n");
      }
      return failure.exitCode();
    } catch (StorageException damage) {
      return fail(String.valueOf(damage.getMessage()));
    } catch (OutOfMemoryError e) {
      return fail("not enough memory: give the JVM more (JAVA_TOOL_OPTIONS=-Xmx4g)");
    } catch (Exception failure) {
      // What is read was written by others; whatever is wrong with it is one line.
      return fail(failure.getMessage() == null ? failure.toString() : failure.getMessage());
    }
  }

  private int fail(String text) {
    err.print("Error: " + text + "\n");
    return UtlFailure.ERROR;
  }
}

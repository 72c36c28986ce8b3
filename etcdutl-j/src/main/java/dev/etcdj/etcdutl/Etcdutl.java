package dev.etcdj.etcdutl;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ProcessText;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.member.logging.ProcessLog;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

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
    UtlCommand command = UtlCommands.ALL.getFirst();
    try {
      Optional<String> undecoded = ProcessText.problem(line, Map.of());
      if (undecoded.isPresent()) {
        return fail(undecoded.get());
      }
      command = command(rest);
      run(command, rest);
      return 0;
    } catch (UtlFailure failure) {
      err.print("Error: " + failure.text() + "\n");
      if (failure.isExplained()) {
        err.print(usage(command) + "\nError: " + failure.text() + "\n");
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

  private void run(UtlCommand command, List<String> rest) throws Exception {
    List<UtlFlag> flags = new ArrayList<>(command.flags());
    flags.addAll(UtlCommands.GLOBAL);
    flags.add(UtlFlag.help(command.word()));
    UtlArguments arguments = UtlArguments.parse(rest, flags);
    if (arguments.is("help") || command.action() == null) {
      out.print(usage(command));
      return;
    }
    List<String> missing =
        command.flags().stream()
            .filter(flag -> flag.required() && !arguments.has(flag.name()))
            .map(flag -> "\"" + flag.name() + "\"")
            .toList();
    if (!missing.isEmpty()) {
      throw UtlFailure.misread("required flag(s) %s not set".formatted(String.join(", ", missing)));
    }
    command.action().run(arguments, new UtlPrinter(out, arguments.text("write-out")));
  }

  private static String usage(UtlCommand command) {
    return UtlUsage.of(command, UtlCommands.ALL, UtlCommands.OWN, UtlCommands.GLOBAL);
  }

  /// Takes the words that call a command out of `rest`: the first that are neither flags nor their
  /// values. A word may be cut to what still tells it apart.
  private static UtlCommand command(List<String> rest) throws UtlFailure {
    UtlCommand found = UtlCommands.ALL.getFirst();
    for (int at = nextWord(rest); at >= 0; at = nextWord(rest)) {
      String word = rest.get(at);
      if (found.name().isEmpty() && word.equals("help")) {
        rest.remove(at);
        rest.add("--help");
        continue;
      }
      UtlCommand child = child(found, word);
      if (child == null && found.name().isEmpty()) {
        String unknown = "unknown command \"%s\" for \"etcdutl\"".formatted(word);
        throw new UtlFailure(
            UtlFailure.ERROR, unknown + "\nRun 'etcdutl --help' for usage.\nError: " + unknown);
      }
      if (child == null) {
        return found;
      }
      rest.remove(at);
      found = child;
    }
    return found;
  }

  private static @org.jspecify.annotations.Nullable UtlCommand child(
      UtlCommand parent, String word) {
    List<UtlCommand> close =
        Stream.concat(UtlCommands.ALL.stream(), UtlCommands.OWN.stream())
            .filter(child -> !child.name().isEmpty() && child.parent().equals(parent.name()))
            .filter(child -> child.word().startsWith(word))
            .toList();
    return close.stream()
        .filter(child -> child.word().equals(word))
        .findFirst()
        .orElse(close.size() == 1 ? close.getFirst() : null);
  }

  private static int nextWord(List<String> rest) {
    for (int at = 0; at < rest.size(); at++) {
      String part = rest.get(at);
      if (part.equals("--")) {
        return -1;
      }
      if (!UtlArguments.isFlag(part)) {
        return at;
      }
      UtlFlag flag = UtlArguments.find(part, UtlCommands.GLOBAL);
      if (flag != null && UtlArguments.attached(part) == null) {
        at++;
      }
    }
    return -1;
  }
}

package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opentest4j.TestAbortedException;

/// Guarantee: the scripts complete commands, flags and files. Method: the shells themselves run
/// them. Fish and PowerShell may be missing; `-Detcdj.test.fish=` and `-Detcdj.test.pwsh=` name
/// them where they are not on the path.
class CompletionCommandTest {
  @TempDir Path folder;

  private static String script(String shell) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, Map.of());
    assertEquals(0, Etcdctl.run(List.of("completion", shell), console));
    return out.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "etcdctl compl, completion",
    "etcdctl-j role grant, grant-permission",
    "etcdctl lease grant --endp, --endpoints",
    "etcdctl get --count, --count-only",
    "etcdctl completion fi, fish"
  })
  void bashCompletes(String typed, String completed) throws IOException {
    Path file = Files.writeString(folder.resolve("script"), script("bash"));
    String program =
        "source %s; COMP_WORDS=(%s); COMP_CWORD=$((${#COMP_WORDS[@]} - 1));".formatted(file, typed)
            + "f=$(complete -p ${COMP_WORDS[0]} | sed 's/.*-F \\([^ ]*\\).*/\\1/'); $f;"
            + "echo ${COMPREPLY[@]}";
    // Outside a real completion, bash complains that there is none.
    Process bash =
        new ProcessBuilder("bash", "-c", program)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String answer = new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(completed, answer.strip());
  }

  @Retention(RetentionPolicy.RUNTIME)
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "etcdctl compl | completion",
        "etcdctl-j role grant | grant-permission",
        "etcdctl role --endpoints a,b grant-permission --pre | --prefix",
        "etcdctl --debug lease grant --endp | --endpoints",
        "etcdctl get --count | --count-only",
        "'etcdctl lease ' | grant keep-alive list revoke timetolive",
        "etcdctl snapshot save back | backup.db",
      })
  @interface Questions {}

  @Questions
  void fishCompletes(String typed, String completed) throws IOException {
    String question = "source ./script; complete -C '%s'".formatted(typed);
    assertEquals(completed, answer("fish", "fish", "--no-config", "-c", question));
  }

  @Questions
  void powerShellCompletes(String typed, String completed) throws IOException {
    String question =
        ". ./script.ps1; (TabExpansion2 '%s' %d).CompletionMatches.ListItemText"
            .formatted(typed, typed.length());
    assertEquals(completed, answer("powershell", "pwsh", "-NoProfile", "-Command", question));
  }

  /// What the shell prints, without its descriptions.
  private String answer(String shell, String program, String... arguments) throws IOException {
    Files.writeString(folder.resolve("script"), script(shell));
    Files.writeString(folder.resolve("script.ps1"), script(shell));
    Files.writeString(folder.resolve("backup.db"), "");
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(System.getProperty("etcdj.test." + program, program));
    Process process;
    try {
      process = new ProcessBuilder(command).directory(folder.toFile()).start();
    } catch (IOException e) {
      throw new TestAbortedException("no " + shell + " here: " + e.getMessage());
    }
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .lines()
        .map(line -> line.replaceFirst("\t.*", ""))
        .collect(Collectors.joining(" "));
  }

  @Test
  void powerShellHasEveryCommand() {
    String script = script("powershell");
    for (String name : Etcdctl.commands()) {
      String row = ("\n" + (name.contains(" ") ? "" : " ") + name + " ").replace(' ', '\t');
      assertTrue(script.contains(row + "command\t"), name);
    }
  }

  @Test
  void fishHasEveryCommand() {
    String script = script("fish");
    for (String name : Etcdctl.commands()) {
      String word = name.substring(name.lastIndexOf(' ') + 1);
      assertTrue(script.contains(" -a " + word + " "), name);
    }
  }
}

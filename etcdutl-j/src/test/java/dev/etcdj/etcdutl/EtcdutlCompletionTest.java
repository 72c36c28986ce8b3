package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opentest4j.TestAbortedException;

/// Guarantee: the scripts complete commands, flags and files. Method: the shells themselves run
/// them. Fish and PowerShell may be missing; `-Detcdj.test.fish=` and `-Detcdj.test.pwsh=` name
/// them where they are not on the path.
class EtcdutlCompletionTest {
  @TempDir Path folder;

  @Retention(RetentionPolicy.RUNTIME)
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "etcdutl ref | refetch",
        "etcdutl-j snapshot re | restore",
        "'etcdutl snapshot ' | restore status",
        "etcdutl snapshot restore --skip | --skip-hash-check",
        "etcdutl hashkv --wr | --write-out",
        "etcdutl hashkv --he | --help",
        "etcdutl completion po | powershell",
        "etcdutl help snap | snapshot",
        "etcdutl snapshot status back | backup.db",
      })
  @interface Questions {}

  @Questions
  void bashCompletes(String typed, String completed) throws IOException {
    // The words as bash splits them; the last one may be empty.
    String words = typed.endsWith(" ") ? typed + "''" : typed;
    String question =
        """
        source ./script; COMP_LINE='%s'; COMP_WORDS=(%s); COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        complete -p ${COMP_WORDS[0]} >/dev/null && _complete_etcdutl; printf '%%s\\n' "${COMPREPLY[@]}"
        """
            .formatted(typed, words);
    assertEquals(completed, answer("bash", "bash", "-c", question));
  }

  @Questions
  void fishCompletes(String typed, String completed) throws IOException {
    String fish = System.getProperty("etcdj.test.fish", "fish");
    String question = "source ./script; complete -C '%s'".formatted(typed);
    assertEquals(completed, answer("fish", fish, "--no-config", "-c", question));
  }

  @Questions
  void powerShellCompletes(String typed, String completed) throws IOException {
    String pwsh = System.getProperty("etcdj.test.pwsh", "pwsh");
    String question =
        ". ./script.ps1; (TabExpansion2 '%s' %d).CompletionMatches.ListItemText"
            .formatted(typed, typed.length());
    assertEquals(completed, answer("powershell", pwsh, "-NoProfile", "-Command", question));
  }

  /// What the shell prints, without its descriptions.
  private String answer(String shell, String... command) throws IOException {
    ByteArrayOutputStream script = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(script, true, UTF_8);
    assertEquals(0, new Etcdutl(out, out).run(List.of("completion", shell)));
    Files.write(
        folder.resolve(shell.equals("powershell") ? "script.ps1" : "script"), script.toByteArray());
    Files.writeString(folder.resolve("backup.db"), "");
    Process process;
    try {
      process =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      throw new TestAbortedException("no " + shell + " here: " + e.getMessage());
    }
    return new String(process.getInputStream().readAllBytes(), UTF_8)
        .lines()
        .map(line -> line.replaceFirst("\t.*", ""))
        .collect(Collectors.joining(" "));
  }
}

package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: answers, errors, usage texts and exit codes are those of etcdutl 3.7.5, but for its
/// log lines. Method: a recorded session on a backup that etcd wrote. `-Detcdutl=FILE` records it
/// again with that program when `-Drewrite=true` is given, too, and else compares its answers as
/// well.
///
/// ```
/// $ arguments    {backup}, {copied}, {damaged}, {text} and {folder} stand for paths
/// > a line of standard output
/// ! a line of standard error
/// = exit code
/// ```
class EtcdutlGoldenTest {
  private static final String SESSION = "golden.txt";
  private static final Pattern COMMAND_LIST =
      Pattern.compile("etcdutl ([a-z ]*)\\[command]\n.\n. Available Commands:\n((?:. {3}.*\n)+)");
  @TempDir Path folder;

  @Test
  void everyAnswerIsEtcdutls() throws Exception {
    String recorded;
    try (InputStream in = EtcdutlGoldenTest.class.getResourceAsStream(SESSION)) {
      recorded = new String(in.readAllBytes(), UTF_8);
    }
    List<String> calls = recorded.lines().filter(line -> line.startsWith("$")).toList();
    assertTrue(calls.size() > 40);
    assertEveryCommandIsCalled(recorded, calls);
    String etcdutl = System.getProperty("etcdutl");
    if (etcdutl != null) {
      String theirs = session(calls, arguments -> run(etcdutl, arguments));
      if (Boolean.getBoolean("rewrite")) {
        Files.writeString(Path.of("src/test/resources/dev/etcdj/etcdutl").resolve(SESSION), theirs);
        recorded = theirs;
      }
      assertSame(recorded, theirs);
    }
    // etcdutl's migrate has no --wal-dir, and its restore lacks two flags.
    String ours =
        session(calls, EtcdutlGoldenTest::run)
            .replaceAll(" \\(running as user \\S+\\)", "")
            .replaceAll(". +--(wal-dir .*the member's WAL|raise-revision |expire-leases ).*\n", "");
    assertSame(recorded, ours.replaceAll(". Additional Commands:\n(. {3}.*\n)+.\n", ""));
  }

  @Test
  void theHelpListsTheCommandsThatEtcdutlDoesNotHave() {
    String help = run(List.of("--help"));
    assertTrue(help.contains("> Additional Commands:\n>   refetch "), help);
  }

  /// etcdutl exits with 0 here, so the session cannot have these calls.
  @Test
  void aLineThatRunsNoCommandFails() {
    for (String line :
        List.of("snapshot", "help foo", "snapshot restroe f", "-- version", "backup -w json")) {
      String answer = run(List.of(line.split(" ")));
      assertTrue(answer.startsWith("! Error: ") && answer.endsWith("= 1"), answer);
    }
    assertTrue(run(List.of("snapshot", "restroe")).contains("Did you mean this?\n! \trestore\n"));
  }

  @Test
  void aPathThatTheJvmCouldNotDecodeIsRefused() throws IOException {
    String backup = prepare().getFirst().toString();
    String answer = run(List.of("snapshot", "restore", backup, "--data-dir=" + folder + "/\uFFFD"));
    assertTrue(answer.startsWith("! Error: the value of --data-dir is not "), answer);
  }

  @Test
  void aDataDirectoryIsMigratedToTheVersionsThatEtcdutlKnows() throws Exception {
    String backup = prepare().getFirst().toString();
    String data = "--data-dir=" + folder.resolve("data");
    assertEquals("= 0", run(List.of("snapshot", "restore", backup, data)));
    assertEquals("= 0", run(List.of("migrate", data, "--target-version=3.7")));
    assertEquals("= 0", run(List.of("migrate", data, "--target-version=3.6")));
    assertEquals(
        "! Error: cannot create migration plan: version \"3.8.0\" is not supported\n= 1",
        run(List.of("migrate", data, "--target-version=3.9")));
    assertEquals("= 0", run(List.of("migrate", data, "--target-version=3.9", "--force")));
  }

  /// The commands are those that etcdutl's own help texts list in the session.
  private static void assertEveryCommandIsCalled(String recorded, List<String> calls) {
    List<String> commands = new ArrayList<>();
    Matcher help = COMMAND_LIST.matcher(recorded);
    while (help.find()) {
      String group = help.group(1);
      help.group(2).lines().forEach(line -> commands.add(group + line.split(" +", 3)[1]));
    }
    assertTrue(commands.containsAll(List.of("hashkv", "snapshot restore")), commands::toString);
    for (String command : commands) {
      assertTrue(
          calls.stream()
              .anyMatch(call -> call.startsWith("$ " + command) && !call.contains("--help")),
          "the session never calls " + command);
    }
  }

  /// Call by call, so that what differs can be found.
  private static void assertSame(String expected, String found) {
    String[] answers = found.split("(?m)^(?=\\$)", -1);
    String[] recorded = expected.split("(?m)^(?=\\$)", -1);
    for (int at = 0; at < recorded.length; at++) {
      assertEquals(recorded[at], answers[at]);
    }
  }

  private interface Program {
    String answer(List<String> arguments) throws Exception;
  }

  private String session(List<String> calls, Program program) throws Exception {
    StringBuilder all = new StringBuilder();
    for (String call : calls) {
      // Both may write to what they are given.
      List<Path> files = prepare();
      String line = call.substring(1).strip();
      for (Path file : files) {
        line = line.replace("{" + file.getFileName() + "}", file.toString());
      }
      List<String> arguments = line.isEmpty() ? List.of() : Arrays.stream(line.split(" ")).toList();
      String answer = program.answer(arguments);
      for (Path file : files) {
        answer = answer.replace(file.toString(), "{" + file.getFileName() + "}");
      }
      all.append(call).append('\n').append(answer).append('\n');
    }
    return all.toString();
  }

  private List<Path> prepare() throws IOException {
    byte[] backup;
    try (InputStream in =
        new GZIPInputStream(EtcdutlGoldenTest.class.getResourceAsStream("etcd-3.7.1.db.gz"))) {
      backup = in.readAllBytes();
    }
    Path own = Files.createTempDirectory(folder, "call");
    byte[] damaged = backup.clone();
    damaged[damaged.length - 100]++;
    return List.of(
        Files.write(own.resolve("backup"), backup),
        Files.write(own.resolve("copied"), Arrays.copyOf(backup, backup.length - 32)),
        Files.write(own.resolve("damaged"), damaged),
        Files.writeString(own.resolve("text"), "not a database, but longer than a digest"),
        own.resolve("folder"));
  }

  private static String run(List<String> arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exit =
        new Etcdutl(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8))
            .run(arguments);
    return answer(out.toString(UTF_8), err.toString(UTF_8), exit);
  }

  private static String run(String program, List<String> arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    Path err = Files.createTempFile("etcdutl", "err");
    Process process = new ProcessBuilder(command).redirectError(err.toFile()).start();
    String out = new String(process.getInputStream().readAllBytes(), UTF_8);
    int exit = process.waitFor();
    String errors = Files.readString(err);
    Files.delete(err);
    return answer(out, errors, exit);
  }

  private static String answer(String out, String err, int exit) {
    return marked("> ", out) + marked("! ", err) + "= " + exit;
  }

  private static String marked(String mark, @Nullable String text) {
    return String.valueOf(text)
        .lines()
        .filter(line -> !line.matches("[0-9]{4}-[0-9]{2}-[0-9]{2}T.*"))
        .map(line -> (mark + line).stripTrailing() + "\n")
        .collect(Collectors.joining());
  }
}

package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: etcdctl-j prints what etcdctl 3.7.5 prints, byte for byte, and ends as it does.
/// Method: sessions of etcdctl, recorded against a fresh server, are run in this process against
/// another fresh server. What no two runs share (lease ids, times, sizes, log lines of etcdctl's
/// own client, usage texts behind a flag error) is made equal first.
/// Source: etcdctl 3.7.5 itself. `-Doracle.etcdctl=<program> -Dgolden.record=true` records anew;
/// the server is named as `TestServer` says.
class GoldenTest {
  /// Ids that the server makes up, by the name under which the sessions know them.
  private static final Map<String, Pattern> IDS =
      Map.of(
          "lease", Pattern.compile("^lease ([0-9a-f]{16}) granted", Pattern.MULTILINE),
          "session", Pattern.compile("\\block/([0-9a-f]{10,})"),
          "member", Pattern.compile("^Member +([0-9a-f]+) added", Pattern.MULTILINE),
          "json-member", Pattern.compile("\"member\":\\{\"ID\":([0-9]+)"));

  /// Members come by their ids, of which some are made up: their lines, JSON and settings.
  private static final List<Pattern> MEMBERS =
      List.of(
          Pattern.compile("^[^ \\n]+, (un)?started, .*$", Pattern.MULTILINE),
          Pattern.compile("(?<=[\\[,])\\{\"ID\":(\"?\\{[a-z-]+})?[^{}]*}"),
          Pattern.compile("\\bn[0-9]=http:[^,\"]+"));

  private static final Path FOLDER = Path.of("src/test/resources/golden");

  private final Map<String, String> ids = new HashMap<>();

  /// What a command did.
  private record Outcome(int exit, String stdout, String stderr) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv",
        "txn",
        "lease",
        "cluster",
        "flags",
        "watch",
        "auth",
        "members",
        "concurrency"
      })
  @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void printsWhatEtcdctlPrints(String name) throws Exception {
    Path file = FOLDER.resolve(name + ".txt");
    String text = Files.readString(file);
    boolean record = Boolean.getBoolean("golden.record");
    StringBuilder recorded = new StringBuilder(text.substring(0, Math.max(0, text.indexOf("$ "))));
    List<String> differences = new ArrayList<>();
    // `endpoint health` has 700 ms for a request that goes through the WAL.
    try (TestServer server = TestServer.start("--unsafe-no-fsync")) {
      if (text.contains("Server version ")) {
        awaitStorageVersion(server);
      }
      for (GoldenScript.Step step : GoldenScript.parse(text)) {
        Outcome outcome = record ? runOracle(step, server) : runHere(step, server);
        remember(outcome);
        String shown = show(outcome, server);
        recorded.append(GoldenScript.print(step, shown));
        if (!record && !shown.equals(step.expected())) {
          differences.add(
              GoldenScript.print(step, "expected\n" + step.expected() + "\nwas\n" + shown));
        }
      }
    }
    if (record) {
      Files.writeString(file, recorded.toString().stripTrailing() + "\n");
    }
    assertEquals("", String.join("\n", differences));
  }

  /// A snapshot reports the storage version, which etcd may set seconds after it begins to serve.
  private static void awaitStorageVersion(TestServer server) {
    RunningCommand.await(
        () ->
            RunningCommand.run(server, "endpoint status -w json")
                .contains("\"storageVersion\":\"3.7."));
  }

  private Outcome runHere(GoldenScript.Step step, TestServer server) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console =
        new Console(
            new ByteArrayInputStream(step.input().getBytes(StandardCharsets.UTF_8)),
            out,
            err,
            environment(step, server));
    if (step.interrupted()) {
      Thread.ofVirtual()
          .start(
              () -> {
                awaitOutput(out::size);
                console.interruption().raise();
              });
    }
    int exit = Etcdctl.run(arguments(step), console);
    // etcdctl's help has no row for our own flag.
    String printed = text(step, out.toByteArray()).replaceFirst("(?m)^ +--decode  .*\n", "");
    return new Outcome(exit, printed, text(step, err.toByteArray()));
  }

  private Outcome runOracle(GoldenScript.Step step, TestServer server)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(System.getProperty("oracle.etcdctl")));
    command.addAll(arguments(step));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment(step, server));
    Path out = Files.createTempFile("golden", "out");
    Path err = Files.createTempFile("golden", "err");
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try (var stdin = process.getOutputStream()) {
      stdin.write(step.input().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // It did not want its input.
    }
    if (step.interrupted()) {
      awaitOutput(() -> process.isAlive() ? Files.size(out) : 1);
      process.destroy(); // SIGTERM, which it treats as Ctrl-C
    }
    int exit = process.waitFor();
    return new Outcome(
        exit, text(step, Files.readAllBytes(out)), text(step, Files.readAllBytes(err)));
  }

  /// How much a command has printed.
  private interface Size {
    long get() throws IOException;
  }

  private static void awaitOutput(Size printed) {
    try {
      while (printed.get() == 0) {
        Thread.sleep(20);
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Protobuf is shown in hexadecimal, errors beside it as they are.
  private static String text(GoldenScript.Step step, byte[] bytes) {
    boolean binary = step.line().contains("protobuf") && bytes.length > 0 && bytes[0] == '\n';
    return binary ? HexFormat.of().formatHex(bytes) : new String(bytes, StandardCharsets.UTF_8);
  }

  private Map<String, String> environment(GoldenScript.Step step, TestServer server) {
    Map<String, String> environment = new HashMap<>();
    if (!step.line().contains("--endpoints")) {
      environment.put("ETCDCTL_ENDPOINTS", server.endpoint());
    }
    environment.putAll(step.environment());
    environment.replaceAll((key, value) -> value.replace("{endpoint}", server.endpoint()));
    return environment;
  }

  private List<String> arguments(GoldenScript.Step step) {
    return step.arguments().stream().map(this::filled).toList();
  }

  private String filled(String word) {
    for (Map.Entry<String, String> id : ids.entrySet()) {
      word = word.replace("{" + id.getKey() + "}", id.getValue());
    }
    return word;
  }

  private void remember(Outcome outcome) {
    IDS.forEach(
        (name, pattern) -> {
          Matcher made = pattern.matcher(outcome.stdout());
          if (made.find()) {
            String id = made.group(1);
            ids.put(name, name.startsWith("json") ? hex(id) : id);
          }
        });
  }

  private static String hex(String decimal) {
    return Long.toHexString(Long.parseUnsignedLong(decimal));
  }

  private String show(Outcome outcome, TestServer server) {
    String text =
        "-- exit: "
            + outcome.exit()
            + "\n-- stdout:\n"
            + outcome.stdout()
            + (outcome.stdout().isEmpty() || outcome.stdout().endsWith("\n") ? "" : "\n")
            + "-- stderr:\n"
            + messages(outcome.stderr());
    for (Map.Entry<String, String> id : ids.entrySet()) {
      String decimal = Long.toUnsignedString(Long.parseUnsignedLong(id.getValue(), 16));
      text =
          text.replaceAll("(?<=Member) +(?=" + id.getValue() + ")", " ")
              .replace(id.getValue(), "{" + id.getKey() + "}")
              .replace(decimal, "{" + id.getKey() + "-decimal}");
    }
    for (Pattern item : MEMBERS) {
      text = inOrder(text, item);
    }
    return text.replace(server.endpoint(), "{endpoint}")
        .replace("\0", "{nul}")
        .replaceAll("(\\. took )[0-9.]+[a-zµ]+", "$1{took}")
        .replaceAll("(took = |\"took\":\"|\"Took\" : )[^\"\\n]+", "$1{took}")
        .stripTrailing();
  }

  /// Puts what matches `item` in order among itself.
  private static String inOrder(String text, Pattern item) {
    Iterator<String> sorted =
        item.matcher(text).results().map(MatchResult::group).sorted().toList().iterator();
    return item.matcher(text).replaceAll(match -> Matcher.quoteReplacement(sorted.next()));
  }

  private static String messages(String stderr) {
    return stderr
        .replaceAll("\\{\"level\":\"warn\"[^\n]*retrying of unary invoker[^\n]*\n", "")
        .replaceAll(" \\((file \\S+, )?running as user \\S+?\\)", "")
        .replaceAll("stty: [^\n]*\n", "")
        .replaceAll("\\{\"level\":\"info\"[^\n]*\n", "")
        .replaceAll("(?s)Usage:\n.*?\n\nFlags:\n.*?(\n\n|\n?$)", "")
        .replaceAll("(?s)\nDid you mean this\\?\n.*?\n\n", "")
        .replaceAll("\"ts\":\"[^\"]*\",(\"caller\":\"[^\"]*\",)?", "")
        .replaceAll(",\"stacktrace\":\"[^\"]*\"", "");
  }
}

package dev.etcdj.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the options that tune one collector never reach another (ADR 2). Method: the real
/// launcher, in an installation whose `java` prints its arguments.
class CollectorOptionsTest {
  private static final String TUNING = "-XX:.*(G1(?!GC)|NewSize|Ratio|Pause|Occupancy|Explicit).*";

  @TempDir Path root;

  private List<String> javaArguments(String options, String limit) throws Exception {
    Files.createDirectories(root.resolve("bin"));
    Files.copy(Path.of("../bin/etcd-j"), root.resolve("bin/etcd-j"));
    Files.createSymbolicLink(root.resolve("bin/lib"), Path.of("../bin/lib").toAbsolutePath());
    Files.writeString(Files.createDirectories(root.resolve("lib")).resolve("server.jars"), "a\n");
    Path java = Files.createDirectories(root.resolve("jre/bin")).resolve("java");
    assertTrue(Files.writeString(java, "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true));
    Files.writeString(root.resolve("jre/release"), "JAVA_VERSION=\"25\"\n");
    ProcessBuilder launcher =
        new ProcessBuilder("bash", root + "/bin/etcd-j", "--memory-limit=" + limit);
    launcher.environment().keySet().retainAll(List.of("PATH"));
    launcher.environment().put("ETCDJ_START_CACHE", "off");
    launcher.environment().put("JAVA_TOOL_OPTIONS", options);
    Process process = launcher.redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), printed);
    return List.of(printed.strip().split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "-XX:+UseSerialGC -Xmx512m, 8GiB, ''",
    "-XX:+UseParallelGC, 512MiB, ''",
    "-XX:+UseZGC, 256MiB, ''",
    "'', 256MiB, -XX:MaxNewSize=16m -XX:NewSize=8m"
  })
  void anotherCollectorGetsNoOptionOfG1(String options, String limit, String tuning)
      throws Exception {
    assertEquals(
        tuning,
        javaArguments(options, limit).stream()
            .filter(argument -> argument.matches(TUNING))
            .collect(Collectors.joining(" ")));
  }

  @Test
  void aChosenG1IsTunedAlsoUnderASmallLimit() throws Exception {
    List<String> arguments = javaArguments("-XX:+UseG1GC", "256MiB");
    assertTrue(
        arguments.containsAll(List.of("-XX:MaxGCPauseMillis=30", "-XX:G1HeapRegionSize=1m")),
        arguments.toString());
  }
}

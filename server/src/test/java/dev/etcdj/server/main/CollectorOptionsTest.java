package dev.etcdj.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the options that tune one collector never reach another, and give way to the
/// operator's (ADR 2). Method: the real launcher, in an installation whose `java` prints its
/// arguments, and a real JVM that judges them.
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
    return List.of(run(launcher).strip().split(" "));
  }

  private static String run(ProcessBuilder program) throws Exception {
    Process process = program.redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), printed);
    return printed;
  }

  @ParameterizedTest
  @CsvSource({
    "-XX:+UseSerialGC -Xmx512m, 8GiB, ''",
    "-XX:+UseParallelGC, 512MiB, ''",
    "-XX:+UseZGC, 256MiB, ''",
    "'', 256MiB, -XX:NewSize=8m"
  })
  void anotherCollectorGetsNoOptionOfG1(String options, String limit, String tuning)
      throws Exception {
    assertEquals(
        tuning,
        javaArguments(options, limit).stream()
            .filter(argument -> argument.matches(TUNING))
            .collect(Collectors.joining(" ")));
  }

  @ParameterizedTest
  @CsvSource({
    "-XX:MinHeapFreeRatio=30, 8GiB, MinHeapFreeRatio += 30",
    "-XX:MinHeapFreeRatio=40, 8GiB, InitiatingHeapOccupancyPercent += 45",
    "-XX:MaxHeapFreeRatio=20, 8GiB, MaxHeapFreeRatio += 20",
    "-XX:InitiatingHeapOccupancyPercent=45, 8GiB, InitiatingHeapOccupancyPercent += 45",
    "-XX:+UseZGC -XX:+UseFastUnorderedTimeStamps, 8GiB, UseFastUnorderedTimeStamps += true",
    "-XX:MaxHeapFreeRatio=20, 256MiB, MaxHeapFreeRatio += 20",
    "-XX:+UseSerialGC -Xmaxf0.25, 8GiB, MaxHeapFreeRatio += 25"
  })
  void theJvmAcceptsAnOperatorsOptionBesideOurs(String options, String limit, String result)
      throws Exception {
    String printed = finalFlags(options, limit);
    assertTrue(Pattern.compile(" " + result + " ").matcher(printed).find(), printed);
  }

  /// Runs a real JVM with the launcher's options and then `more`.
  private String java(String options, String limit, String... more) throws Exception {
    List<String> arguments = javaArguments(options, limit);
    List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    command.addAll(arguments.subList(0, arguments.indexOf(Main.class.getName())));
    command.addAll(List.of(more));
    return run(new ProcessBuilder(command));
  }

  private String finalFlags(String options, String limit) throws Exception {
    return java(options, limit, "-XX:+PrintFlagsFinal", "-version");
  }

  private static long flag(String flags, String name) {
    Matcher value = Pattern.compile(" " + name + " += (\\d+) ").matcher(flags);
    assertTrue(value.find(), flags);
    return Long.parseLong(value.group(1));
  }

  /// Otherwise each marking would shrink the heap until the next one is due at once, or enlarge it.
  @Test
  void theOccupancyThatStartsAMarkingDoesNotResizeTheHeap() throws Exception {
    String flags = finalFlags("", "8GiB");
    long freePercent = 100 - flag(flags, "InitiatingHeapOccupancyPercent");
    assertTrue(flag(flags, "MinHeapFreeRatio") < freePercent);
    assertTrue(freePercent <= flag(flags, "MaxHeapFreeRatio"));
  }

  @ParameterizedTest
  @CsvSource({"-XX:+UseG1GC, 256MiB, 1, 8", "'', 1GiB, 1, 24", "'', 128GiB, 4, 24"})
  void g1IsSizedForTheLimit(String options, String limit, long regionMiB, long youngMiB)
      throws Exception {
    String flags = finalFlags(options, limit);
    assertEquals(30, flag(flags, "MaxGCPauseMillis"));
    assertEquals(regionMiB << 20, flag(flags, "G1HeapRegionSize"));
    assertEquals(youngMiB << 20, flag(flags, "NewSize"));
  }

  /// With `-Xlog:disable`, JFR takes its log for enabled, and formats each event as text.
  @Test
  void aRecordingDoesNotLogItsEvents() throws Exception {
    Path program =
        Files.writeString(
            root.resolve("Logs.java"),
            """
            void main() {
              jdk.jfr.FlightRecorder.getFlightRecorder();
              IO.print(jdk.jfr.internal.Logger.shouldLog(
                  jdk.jfr.internal.LogTag.JFR_SYSTEM_EVENT, jdk.jfr.internal.LogLevel.INFO));
            }
            """);
    String exports = "--add-exports=jdk.jfr/jdk.jfr.internal=ALL-UNNAMED";
    assertEquals("false", java("", "8GiB", exports, program.toString()));
  }
}

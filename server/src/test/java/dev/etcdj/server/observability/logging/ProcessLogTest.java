package dev.etcdj.server.observability.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import com.google.gson.JsonParser;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.LogConfig.Format;
import dev.etcdj.server.config.LogConfig.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;

/// Where lines go and which: formats, several outputs, levels, rotation.
class ProcessLogTest {
  @TempDir Path folder;
  private final LoggerContext context = new LoggerContext();

  ProcessLogTest() {
    context.setMDCAdapter(new LogbackMDCAdapter());
  }

  @AfterEach
  void stop() {
    context.stop();
  }

  private Logger logger(String level, Format format, @Nullable Rotation rotation, Path... files) {
    List<String> outputs = Stream.of(files).map(Path::toString).toList();
    ProcessLog.apply(context, new LogConfig(level, format, outputs, rotation));
    return context.getLogger("dev.etcdj.server.Test");
  }

  /// As zap's console encoder: tabs between the parts, spaces in the JSON, no empty object.
  @Test
  void consoleLinesAreForPeople() throws IOException {
    Path file = folder.resolve("a.log");
    Logger log = logger("info", Format.CONSOLE, null, file);
    log.atWarn().addKeyValue("urls", List.of("a", "b")).addKeyValue("n", 3).log("said this");
    log.info("and that");
    context.getLogger("raft").info("became leader");
    List<String> lines = Files.readAllLines(file);
    String time = "\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{6}(Z|[+-]\\d{4})";
    assertMatches(
        time
            + "\twarn\tlogging/ProcessLogTest.java:\\d+\tsaid this\t"
            + "\\{\"urls\": \\[\"a\", \"b\"], \"n\": 3}",
        lines.get(0));
    assertMatches(time + "\tinfo\tlogging/ProcessLogTest.java:\\d+\tand that", lines.get(1));
    assertMatches(
        time + "\tinfo\traft\tlogging/ProcessLogTest.java:\\d+\tbecame leader", lines.get(2));
  }

  @ParameterizedTest
  @EnumSource(Format.class)
  void controlCharactersAreEscapedInEveryPartOfALine(Format format) throws IOException {
    int[] controls = {0x1b, 0x7f, 0x85, 0x9b, 0x200b, 0x202e, 0x2066, 0xe0041};
    String text = "é" + new String(controls, 0, controls.length) + "\r\nsecond";
    Path file = folder.resolve("a.log");
    logger("info", format, null, file)
        .atWarn()
        .addKeyValue("user", text)
        .setCause(new IOException(text, new IOException(text)))
        .log(text);

    String written = Files.readString(file);
    assertEquals("", written.replaceAll("[ -~é\t\n]", ""));
    assertTrue(written.contains("é\\u001b\\u007f"), written);
    assertTrue(written.lines().noneMatch(line -> line.startsWith("second")), written);
    if (format == Format.JSON) {
      assertEquals(
          text, JsonParser.parseString(written).getAsJsonObject().get("user").getAsString());
    }
  }

  private static void assertMatches(String pattern, String line) {
    assertTrue(line.matches(pattern), line);
  }

  @Test
  void everyOutputGetsEveryLine() throws IOException {
    Path one = folder.resolve("one");
    Path two = folder.resolve("two");
    logger("info", Format.JSON, null, one, two).info("to both");
    assertTrue(Files.readString(one).contains("\"msg\":\"to both\""));
    assertEquals(Files.readString(one), Files.readString(two));
  }

  @Test
  void librariesObeyTheLevelToo() throws IOException {
    Path file = folder.resolve("a.log");
    logger("error", Format.JSON, null, file);
    context.getLogger("io.netty.channel").warn("a connection was cut");
    assertEquals("", Files.readString(file));
  }

  @Test
  void abovePanicOnlyTheLastWordsAreWritten() throws IOException {
    Path file = folder.resolve("a.log");
    Logger log = logger("panic", Format.JSON, null, file);
    log.error("an error");
    log.atError().addMarker(Markers.FATAL).log("the end");
    assertEquals(1, Files.readAllLines(file).size());
    assertTrue(Files.readString(file).contains("\"level\":\"fatal\""));
  }

  @Test
  void aFileThatCannotBeWrittenIsRefused() {
    String file = folder.resolve("none/a.log").toString();
    ConfigException refused =
        assertThrows(
            ConfigException.class,
            () -> ProcessLog.use(new LogConfig("info", Format.JSON, List.of(file), null)));
    assertEquals(
        "open sink \"%s\": open %s: no such file or directory".formatted(file, file),
        refused.getMessage());
  }

  @Test
  void aLargeFileIsPutAside() throws IOException {
    Path file = folder.resolve("etcd.log");
    Logger log = logger("info", Format.JSON, new Rotation(1, 0, 0, false, false), file);
    for (int i = 0; i < 30; i++) {
      log.info("{} {}", i, "x".repeat(50_000));
    }
    List<Path> old = old();
    assertEquals(1, old.size());
    assertMatches(
        "etcd-\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}\\.log", name(old.getFirst()));
    assertEquals(30, Files.readAllLines(file).size() + Files.readAllLines(old.getFirst()).size());
  }

  @Test
  void oldFilesAreDeletedByNumber() throws IOException {
    Path file = folder.resolve("etcd.log");
    Instant[] now = {Instant.parse("2026-01-01T00:00:00Z")};
    FileRotation<Object> rotation =
        new FileRotation<>(file, new Rotation(1, 0, 2, false, false), () -> now[0]);
    for (int i = 0; i < 4; i++) {
      Files.writeString(file, "file " + i);
      rotation.rollover();
      now[0] = now[0].plusSeconds(1);
    }
    assertEquals(
        List.of("etcd-2026-01-01T00-00-02.000.log", "etcd-2026-01-01T00-00-03.000.log"),
        old().stream().map(ProcessLogTest::name).toList());
  }

  @Test
  void rotationDeletesNoFileThatItDidNotName() throws IOException {
    List<String> others =
        List.of(
            "etcd-audit.log.1",
            "etcd-backup.log",
            "etcd-0.log",
            "etcd-2020-01-01T00-00-00.000.log.keep",
            "etcd-2020-13-01T00-00-00.000.log",
            "etcd-audit-2020-01-01T00-00-00.000.log");
    for (String other : others) {
      Files.writeString(folder.resolve(other), "not ours");
    }
    rotate("etcd.log", new Rotation(1, 1, 1, false, false));
    assertEquals(
        Stream.concat(others.stream(), Stream.of("etcd-2026-01-10T00-00-00.000.log"))
            .sorted()
            .toList(),
        old().stream().map(ProcessLogTest::name).toList());
  }

  /// The compression of a file takes a while, and both names exist until it ends.
  @Test
  void aFileAndItsCompressedCopyAreOneBackupAndTheNameTellsTheAge() throws IOException {
    for (String day : List.of("01T00-00-00.000", "09T00-00-00.000", "09T00-00-00.000.gz")) {
      Files.writeString(folder.resolve("etcd-[1]-2026-01-" + day), "ours");
    }
    rotate("etcd-[1]", new Rotation(1, 5, 2, false, false));
    assertEquals(
        List.of(
            "etcd-[1]-2026-01-09T00-00-00.000",
            "etcd-[1]-2026-01-09T00-00-00.000.gz",
            "etcd-[1]-2026-01-10T00-00-00.000"),
        old().stream().map(ProcessLogTest::name).toList());
  }

  private void rotate(String name, Rotation settings) throws IOException {
    Path file = Files.writeString(folder.resolve(name), "full");
    new FileRotation<>(file, settings, () -> Instant.parse("2026-01-10T00:00:00Z")).rollover();
  }

  private List<Path> old() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> name(file).startsWith("etcd-")).sorted().toList();
    }
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }
}

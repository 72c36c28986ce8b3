package dev.etcdj.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Guarantees that bad input gets a parser's own error, in bounded time and memory. Method: every
/// input that the fuzzer has found is replayed, and with `-Dslow` Jazzer looks for more.
class FuzzTest {
  private static final Path FINDS = Path.of("src/test/resources/fuzz");

  /// The generated messages are left out, because instrumenting them takes longer than a short run.
  private static final String INSTRUMENTED =
      "dev.etcdj.core.**:dev.etcdj.server.**:dev.etcdj.wal.**:dev.etcdj.mvcc.**"
          + ":dev.etcdj.proto.x509.**:dev.etcdj.proto.text.**:io.netty.handler.codec.http.**";

  /// These look for injections, and would rewrite many classes of the JDK at each start.
  private static final String SANITIZERS =
      """
      BigDecimal ClojureLangHooks Deserialization ExpressionLanguageInjection FilePathTraversal
      LdapInjection NamingContextLookup OsCommandInjection ReflectiveCall RegexInjection
      RegexRoadblocks ScriptEngineInjection ServerSideRequestForgery SqlInjection TemplateInjection
      UnsafeSanitizer XPathInjection XmlParserSsrfGuidance\
      """
          .replaceAll("\\w+", "com.code_intelligence.jazzer.sanitizers.$0")
          .replaceAll("\\s+", ":");

  private static final Pattern NEEDED =
      Pattern.compile(
          "classes$|^(etcd-j|jazzer|protobuf|netty|gson|guava|zstd|slf4j-api|grpc-api|jctools|bc)");

  @ParameterizedTest
  @FieldSource("dev.etcdj.server.fuzz.Fuzzer#TARGETS")
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void earlierFindsGetTheParsersOwnError(String name) throws IOException {
    FuzzTarget target = Fuzzer.target(name);
    for (Path find : finds(name)) {
      assertDoesNotThrow(() -> Fuzzer.check(target, Files.readAllBytes(find)), find.toString());
    }
  }

  /// The seed and the order of the first inputs are fixed, so every run tries the same inputs.
  @ParameterizedTest
  @FieldSource("dev.etcdj.server.fuzz.Fuzzer#TARGETS")
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void theFuzzerFindsNothing(String name, @TempDir Path folder) throws Exception {
    List<String> inputs = new ArrayList<>(finds(name).stream().map(Path::toString).toList());
    for (byte[] seed : Fuzzer.target(name).seeds()) {
      inputs.add(Files.write(folder.resolve("seed-" + inputs.size()), seed).toString());
    }
    long runs = Long.getLong("runs", 4_000);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of(
            "-XX:+EnableDynamicAgentLoading",
            "-XX:-OmitStackTraceInFastThrow",
            "-XX:MaxDirectMemorySize=256m",
            "-cp",
            classPath(),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + Fuzzer.class.getName(),
            "--target_args=" + name,
            "--instrumentation_includes=" + INSTRUMENTED,
            "--instrumentation_excludes=dev.etcdj.server.fuzz.**",
            "--custom_hook_includes=none",
            "--disabled_hooks=" + SANITIZERS,
            "--reproducer_path=" + folder,
            "-artifact_prefix=target/fuzz-" + name + "-",
            "-seed_inputs=" + String.join(",", inputs),
            "-seed=" + Long.getLong("seed", 1),
            "-runs=" + runs,
            "-max_len=16384",
            "-report_slow_units=300",
            "-timeout=300"));
    Path log = folder.resolve("log");
    Process jazzer =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      int status = jazzer.waitFor();
      String output = Files.readString(log, StandardCharsets.ISO_8859_1);
      output.lines().filter(line -> line.contains("DONE")).forEach(System.out::println);
      assertEquals(0, status, output);
      assertTrue(output.contains("Done " + runs + " runs"), output);
      // Jazzer would go on blindly if it could not read the classes of a newer Java.
      assertFalse(output.contains("Failed to instrument"), output);
    } finally {
      jazzer.destroyForcibly();
    }
  }

  /// Jazzer reads every class on its class path when it starts.
  private static String classPath() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> NEEDED.matcher(new File(entry).getName()).find())
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static List<Path> finds(String name) throws IOException {
    try (Stream<Path> files = Files.list(FINDS)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(name + "-"))
          .sorted()
          .toList();
    }
  }
}

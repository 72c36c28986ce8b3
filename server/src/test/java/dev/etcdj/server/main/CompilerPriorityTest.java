package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: all threads of C2, and none of C1, get a priority below the process's own. Method: a
/// JVM with three compiler threads, and the kernel's account of them.
@EnabledOnOs(OS.LINUX)
final class CompilerPriorityTest {
  private static final int MAX_NICE = 19;

  static final class Child {
    public static void main(String[] arguments) throws IOException {
      CompilerPriority.lower();
      System.out.println("lowered");
      var _ = System.in.read();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void onlyC2IsLowered(int increment) throws IOException {
    Process child =
        new ProcessBuilder(
                "nice",
                "-n2",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=4",
                "-XX:CICompilerCount=3",
                "-XX:-UseDynamicNumberOfCompilerThreads",
                "-Detcdj.compilerNice=" + increment,
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName())
            .start();
    try {
      assertEquals(1, child.inputReader().lines().filter("lowered"::equals).limit(1).count());
      int own = niceValues(child, "java").getFirst();
      assertEquals(List.of(own), niceValues(child, "C1 "));
      assertEquals(
          Collections.nCopies(2, Math.min(own + increment, MAX_NICE)), niceValues(child, "C2 "));
    } finally {
      child.destroyForcibly();
    }
  }

  private static List<Integer> niceValues(Process process, String name) throws IOException {
    List<Integer> values = new ArrayList<>();
    try (DirectoryStream<Path> threads =
        Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/task"))) {
      for (Path thread : threads) {
        String stat = Files.readString(thread.resolve("stat"));
        if (stat.contains("(" + name)) {
          values.add(Integer.valueOf(stat.replaceFirst("\\(.*\\)", "name").split(" ", -1)[18]));
        }
      }
    }
    return values;
  }
}

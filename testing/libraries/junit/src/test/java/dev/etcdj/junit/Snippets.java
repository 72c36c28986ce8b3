package dev.etcdj.junit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Holds a guide to its test: each snippet must be in the test's source or in a sample project.
final class Snippets {
  private static final Pattern SNIPPET =
      Pattern.compile("```(java|kotlin|xml)\n(.*?)```", Pattern.DOTALL);

  private Snippets() {}

  static void assertRun(String guide, Class<?> test) throws IOException {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve("testing/libraries/sample"))) {
      root = root.getParent();
    }
    String source =
        "testing/libraries/junit/src/test/java/" + test.getName().replace('.', '/') + ".java";
    var snippets = SNIPPET.matcher(Files.readString(root.resolve(guide))).results().toList();
    assertFalse(snippets.isEmpty());
    StringBuilder sources = new StringBuilder(Files.readString(root.resolve(source)));
    try (Stream<Path> files = Files.walk(root.resolve("testing/libraries/sample"))) {
      for (Path file :
          files.filter(f -> f.toString().matches(".*(pom\\.xml|\\.java|\\.kts)")).toList()) {
        sources.append(Files.readString(file));
      }
    }
    String tested = withoutSpaces(sources.toString());
    for (var snippet : snippets) {
      assertTrue(tested.contains(withoutSpaces(snippet.group(2))), snippet.group(2));
    }
  }

  private static String withoutSpaces(String text) {
    return text.replaceAll("\\s", "");
  }
}

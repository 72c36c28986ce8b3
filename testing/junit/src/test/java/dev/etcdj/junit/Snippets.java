package dev.etcdj.junit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Holds a guide to its test: its Java must be in the test's source, and its XML in the sample.
final class Snippets {
  private static final Pattern SNIPPET = Pattern.compile("```(java|xml)\n(.*?)```", Pattern.DOTALL);

  private Snippets() {}

  static void assertRun(String guide, Class<?> test) throws IOException {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve(guide))) {
      root = root.getParent();
    }
    String source = "testing/junit/src/test/java/" + test.getName().replace('.', '/') + ".java";
    var snippets = SNIPPET.matcher(Files.readString(root.resolve(guide))).results().toList();
    assertFalse(snippets.isEmpty());
    for (var snippet : snippets) {
      Path file = root.resolve(snippet.group(1).equals("java") ? source : "testing/sample/pom.xml");
      assertTrue(
          withoutSpaces(Files.readString(file)).contains(withoutSpaces(snippet.group(2))),
          snippet.group(2));
    }
  }

  private static String withoutSpaces(String text) {
    return text.replaceAll("\\s", "");
  }
}

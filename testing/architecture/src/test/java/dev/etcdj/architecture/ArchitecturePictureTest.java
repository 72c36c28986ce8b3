package dev.etcdj.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: `docs/architecture` has a page a module, with its dependencies as the compiled
/// classes have them, without a cycle, and the ways of a put and of a watch event enter no room
/// twice. `-Drewrite=true` rewrites the generated sections:
/// `mvn verify -pl testing/architecture -am -Dtest=ArchitecturePictureTest -Drewrite=true
/// -Dsurefire.failIfNoSpecifiedTests=false`
class ArchitecturePictureTest {
  private static final Path PAGES = Path.of("../../docs/architecture");

  private static final List<String> MODULES =
      List.of(
          "proto",
          "raft",
          "wal",
          "mvcc",
          "server",
          "client",
          "etcdctl",
          "etcdutl",
          "junit",
          "containers");

  private static final List<String> WITH_PACKAGES =
      List.of("raft", "wal", "mvcc", "server", "client", "etcdctl");

  /// A room in the list that follows a heading `## The way of …`.
  private static final Pattern ROOM = Pattern.compile("^\\d+\\. `([a-z/]+)`", Pattern.MULTILINE);

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(MODULES.stream().map(module -> "dev.etcdj." + module).toList());

  @Test
  void impliedArrowsAreLeftOut() {
    PackageGraph graph =
        PackageGraph.of(Map.of("a", List.of("b", "c"), "b", List.of("c"), "c", List.of()));
    String drawn = graph.draw("package");
    assertTrue(drawn.contains("p_a --> p_b\n  p_b --> p_c\n"), drawn);
    assertFalse(drawn.contains("p_a --> p_c"), drawn);
    assertTrue(drawn.contains("| 2 | a | b, c |\n| 1 | b | c |\n| 0 | c | nothing |"), drawn);
    assertEquals(List.of(), graph.cycles());
  }

  @Test
  void aCycleIsNamedAndDrawn() {
    PackageGraph graph =
        PackageGraph.of(Map.of("a", List.of("b"), "b", List.of("a", "c"), "c", List.of()));
    String drawn = graph.draw("package");
    assertTrue(drawn.endsWith("Cycles: a and b.\n"), drawn);
    assertTrue(drawn.contains("p_a --> p_b\n  p_b --> p_a\n  p_b --> p_c\n"), drawn);
  }

  @Test
  void modulesHaveNoCycle() {
    assertEquals(List.of(), PackageGraph.ofModules(CLASSES, MODULES).cycles());
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "wal", "mvcc", "server", "client", "etcdctl", "etcdutl"})
  void packagesHaveNoCycle(String module) {
    assertEquals(List.of(), PackageGraph.ofPackages(CLASSES, module).cycles());
  }

  @Test
  void everyModuleCanBeDrawn() {
    for (String module : WITH_PACKAGES) {
      PackageGraph graph = PackageGraph.ofPackages(CLASSES, module);
      assertTrue(graph.parts().size() > 2, module + " has " + graph.parts());
      String drawn = graph.draw("package");
      graph.parts().forEach(part -> assertTrue(drawn.contains("[\"" + part + "\"]"), part));
    }
  }

  @Test
  void theOverviewShowsTheModules() throws IOException {
    assertShows("README.md", PackageGraph.ofModules(CLASSES, MODULES).draw("module"));
  }

  @ParameterizedTest
  @FieldSource("MODULES")
  void eachModuleHasAPageWithItsDiagram(String module) throws IOException {
    String folder = module.startsWith("etcd") ? module + "-j" : module;
    PackageGraph packages = PackageGraph.ofPackages(CLASSES, module);
    assertShows(
        folder + ".md",
        packages.parts().size() == 1
            ? PackageGraph.ofClasses(CLASSES, module).draw("class")
            : packages.draw("package") + purposes(folder, module, packages.parts()));
  }

  @Test
  void noWayEntersARoomTwice() throws IOException {
    for (String way : List.of("A put", "A watch event")) {
      List<String> rooms = rooms(way);
      assertTrue(rooms.size() > 4, way + " goes through " + rooms);
      assertEquals(rooms.size(), new HashSet<>(rooms).size(), way + " goes through " + rooms);
    }
  }

  @Test
  void theRoomsOfTheWaysExist() throws IOException {
    for (String way : List.of("A put", "A watch event")) {
      for (String room : rooms(way)) {
        String[] parts = room.split("/", 2);
        SortedSet<String> packages = PackageGraph.ofPackages(CLASSES, parts[0]).parts();
        assertTrue(packages.contains(parts[parts.length - 1]), room + " is none of " + packages);
      }
    }
  }

  /// The rooms, in order, that the page names for a way.
  private static List<String> rooms(String way) throws IOException {
    String page = Files.readString(PAGES.resolve("tour.md"));
    String heading = "## " + way + "\n";
    int start = page.indexOf(heading);
    assertTrue(start >= 0, "the tour has no heading " + heading);
    int end = page.indexOf("\n## ", start + heading.length());
    List<String> rooms = new ArrayList<>();
    Matcher matcher = ROOM.matcher(page.substring(start, end < 0 ? page.length() : end));
    while (matcher.find()) {
      rooms.add(matcher.group(1));
    }
    return rooms;
  }

  /// A table of the first sentence of each `package-info.java`. Generated packages have none.
  private static String purposes(String folder, String module, SortedSet<String> packages)
      throws IOException {
    StringBuilder table = new StringBuilder("\n| package | purpose |\n|---|---|\n");
    for (String name : packages) {
      String path = name.equals(module) ? module : module + "/" + name;
      String link = "../../%s/src/main/java/dev/etcdj/%s/package-info.java".formatted(folder, path);
      if (Files.exists(PAGES.resolve(link))) {
        String sentence =
            Files.readAllLines(PAGES.resolve(link)).stream()
                .takeWhile(line -> line.startsWith("/// "))
                .map(line -> line.substring("/// ".length()))
                .collect(Collectors.joining(" "))
                .replaceFirst("\\. .*", ".")
                .replaceAll("\\[(?:\\w+\\.)*([\\w#]+)]", "`$1`");
        table.append("| [%s](%s) | %s |\n".formatted(name, link, sentence));
      }
    }
    return table.toString();
  }

  private static void assertShows(String name, String diagram) throws IOException {
    Path file = PAGES.resolve(name);
    String page = Files.readString(file);
    String from = "<!-- generated: diagram -->\n";
    int start = page.indexOf(from) + from.length();
    int end = page.indexOf("<!-- end of diagram -->");
    assertTrue(page.contains(from) && end >= start, file + " has no place for its diagram");
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(file, page.substring(0, start) + diagram + page.substring(end));
    } else {
      assertTrue(
          diagram.equals(page.substring(start, end)),
          file
              + " is out of date, rewrite it with: mvn verify -pl testing/architecture -am"
              + " -Dtest=ArchitecturePictureTest -Drewrite=true"
              + " -Dsurefire.failIfNoSpecifiedTests=false");
    }
  }
}

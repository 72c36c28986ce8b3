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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: `docs/architecture` has a page a module, with its dependencies as the compiled
/// classes have them, without a cycle. The steps of the tour follow those dependencies.
/// `-Drewrite=true` rewrites the generated sections:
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
          "core",
          "server",
          "client",
          "etcdctl",
          "etcdutl",
          "junit",
          "containers");

  /// The guide on embedding describes the last two modules, which have one package each.
  private static final List<String> WITH_A_PAGE = MODULES.subList(0, MODULES.indexOf("junit"));

  private static final List<String> WITH_PACKAGES =
      List.of("raft", "wal", "mvcc", "core", "server", "client", "etcdctl");

  private static final List<String> WAYS =
      List.of("A put", "A watch event", "A gRPC call", "A JSON gateway call");

  /// These return to the pipeline after a wait.
  private static final List<String> WAYS_WITH_A_WAIT = List.of("A linearizable range");

  /// A numbered step of the tour: the room or module that it names, and its text.
  private static final Pattern STEP =
      Pattern.compile("^\\d+\\. `([a-z/]+)`(.*(?:\n .*)*)", Pattern.MULTILINE);

  private static final Pattern REFERENCE = Pattern.compile("\\[`[\\w.]+`]");

  /// @param room `core/<package>`, `server/<room>`, or the name of another module
  /// @param linkedRooms the rooms of the classes that the step links to, in order
  private record Step(String room, List<String> linkedRooms) {}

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
  @ValueSource(strings = {"raft", "wal", "mvcc", "core", "server", "client", "etcdctl", "etcdutl"})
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
  @FieldSource("WITH_A_PAGE")
  void eachModuleHasAPageWithItsDiagram(String module) throws IOException {
    String folder = module.startsWith("etcd") ? module + "-j" : module;
    PackageGraph packages = PackageGraph.ofPackages(CLASSES, module);
    if (module.equals("core")) {
      assertShows("core.md", rooms(module, "package", ArchitectureTest.CORE_PACKAGES, packages));
      return;
    }
    if (module.equals("server")) {
      assertShows("server.md", rooms(module, "room", ArchitectureTest.ROOMS, packages));
      return;
    }
    assertShows(
        folder + ".md", packages.draw("package") + purposes(folder, module, packages.parts()));
  }

  @Test
  void theServersRoomsHaveNoCycle() {
    PackageGraph rooms = PackageGraph.ofRooms(CLASSES, "server");
    assertEquals(Set.copyOf(ArchitectureTest.ROOMS), rooms.parts());
    assertEquals(List.of(), rooms.cycles());
  }

  @Test
  void theTopLevelPackagesOfCoreHaveNoCycle() {
    PackageGraph packages = PackageGraph.ofRooms(CLASSES, "core");
    assertEquals(Set.copyOf(ArchitectureTest.CORE_PACKAGES), packages.parts());
    assertEquals(List.of(), packages.cycles());
  }

  @ParameterizedTest
  @FieldSource("WAYS")
  void noWayEntersARoomTwice(String way) throws IOException {
    List<String> rooms = steps(way).stream().map(Step::room).toList();
    assertTrue(rooms.size() >= 4, way + " goes through " + rooms);
    assertEquals(rooms.size(), new HashSet<>(rooms).size(), way + " goes through " + rooms);
  }

  /// A step starts with a class of its room, and links only to that room and the rooms that it
  /// uses. Of two neighbouring rooms, one uses the other.
  @ParameterizedTest
  @FieldSource({"WAYS", "WAYS_WITH_A_WAIT"})
  void theWaysFollowTheCode(String way) throws IOException {
    PackageGraph graph = PackageGraph.of(CLASSES, type -> roomOf(type.getPackageName()));
    String previous = null;
    for (Step step : steps(way)) {
      String room = step.room();
      assertEquals(List.of(room), step.linkedRooms().stream().limit(1).toList());
      for (String linked : step.linkedRooms()) {
        assertTrue(
            linked.equals(room) || graph.usedBy(room).contains(linked),
            room + " does not use " + linked);
      }
      assertTrue(
          previous == null
              || graph.usedBy(previous).contains(room)
              || graph.usedBy(room).contains(previous),
          previous + " and " + room + " are not connected");
      previous = room;
    }
  }

  /// Returns the module of one of our packages. For `core` and `server` it adds the top-level
  /// package.
  private static String roomOf(String packageName) {
    String[] names = packageName.split("\\.", -1);
    if (!packageName.startsWith("dev.etcdj.")) {
      return "";
    }
    return names[2].matches("core|server") ? names[2] + "/" + names[3] : names[2];
  }

  private static List<Step> steps(String way) throws IOException {
    String page = Files.readString(PAGES.resolve("tour.md"));
    String heading = "### " + way + "\n";
    int start = page.indexOf(heading);
    assertTrue(start >= 0, "the tour has no heading " + heading);
    int end = page.indexOf("\n##", start + heading.length());
    return STEP.matcher(page.substring(start, end < 0 ? page.length() : end))
        .results()
        .map(
            step ->
                new Step(
                    step.group(1),
                    REFERENCE
                        .matcher(step.group(2))
                        .results()
                        .map(link -> linkedRoom(page, link.group()))
                        .toList()))
        .toList();
  }

  private static String linkedRoom(String page, String reference) {
    Matcher target =
        Pattern.compile(Pattern.quote(reference) + ": \\S+/java/(\\S+)/\\w+\\.java").matcher(page);
    assertTrue(target.find(), "the tour does not define " + reference);
    return roomOf(target.group(1).replace('/', '.'));
  }

  /// The diagram of a module's top-level packages, and a section for each, highest first, with the
  /// packages inside it.
  ///
  /// @param noun what the page calls a top-level package
  private static String rooms(String module, String noun, List<String> order, PackageGraph packages)
      throws IOException {
    StringBuilder out = new StringBuilder(PackageGraph.ofRooms(CLASSES, module).draw(noun));
    for (String room : order.reversed()) {
      String info = packageInfo(module, module, room);
      out.append("\n### [%s](%s)\n\n%s\n".formatted(room, info, firstSentence(info)));
      List<String> inside =
          packages.parts().stream().filter(name -> name.startsWith(room + "/")).toList();
      if (!inside.isEmpty()) {
        out.append("\n| package | purpose | uses in this %s |\n|---|---|---|\n".formatted(noun));
      }
      for (String name : inside) {
        String link = packageInfo(module, module, name);
        String used =
            packages.usedBy(name).stream()
                .filter(other -> other.equals(room) || inside.contains(other))
                .map(other -> other.replace(room + "/", ""))
                .collect(Collectors.joining(", "));
        out.append(
            "| [%s](%s) | %s | %s |\n"
                .formatted(
                    name.replace(room + "/", ""),
                    link,
                    firstSentence(link),
                    used.isEmpty() ? "nothing" : used));
      }
    }
    return out.toString();
  }

  /// A table of the first sentence of each `package-info.java`. Generated packages have none.
  private static String purposes(String folder, String module, SortedSet<String> packages)
      throws IOException {
    StringBuilder table = new StringBuilder("\n| package | purpose |\n|---|---|\n");
    for (String name : packages) {
      String link = packageInfo(folder, module, name);
      if (Files.exists(PAGES.resolve(link))) {
        table.append("| [%s](%s) | %s |\n".formatted(name, link, firstSentence(link)));
      }
    }
    return table.toString();
  }

  private static String packageInfo(String folder, String module, String name) {
    String path = name.equals(module) ? module : module + "/" + name;
    return "../../%s/src/main/java/dev/etcdj/%s/package-info.java".formatted(folder, path);
  }

  private static String firstSentence(String packageInfo) throws IOException {
    return Files.readAllLines(PAGES.resolve(packageInfo)).stream()
        .takeWhile(line -> line.startsWith("/// "))
        .map(line -> line.substring("/// ".length()))
        .collect(Collectors.joining(" "))
        .replaceFirst("\\. .*", ".")
        .replaceAll("\\[(?:\\w+\\.)*([\\w#]+)]", "`$1`");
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

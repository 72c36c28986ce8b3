package dev.etcdj.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what the pages point at exists: files, headings, classes and their members, flags,
/// metrics and alerts. `testing/architecture/docs/documentation` runs the pages' commands.
class DocumentationTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path DOCS = ROOT.resolve("docs");

  /// An inline link, or the definition of a reference: its text, file and heading.
  private static final Pattern LINK =
      Pattern.compile("\\[([^\\]\\[]+)](?:\\(|: (?=\\S+\n))(?!https?:)([^\\s)#]*)(?:#([^\\s)]+))?");

  @Test
  void everyLinkLeadsToWhatItNames() throws IOException {
    List<Path> pages = new ArrayList<>();
    for (String name :
        List.of(
            "README.md",
            "CHANGELOG.md",
            "CONTRIBUTING.md",
            "SECURITY.md",
            "deploy",
            "docker",
            "docs",
            "packaging",
            "testing")) {
      pages.addAll(pages(ROOT.resolve(name)));
    }
    assertEquals(List.of(), brokenLinks(ROOT, pages));
  }

  /// `bin/dist` takes all pages of an archive from `copy_manual`.
  @Test
  void theManualOfAReleaseHasNoDeadLink(@TempDir Path release) throws Exception {
    String script = "set -e; ROOT=$PWD; . packaging/lib/manual.sh; copy_manual \"$0\"";
    Process copy =
        new ProcessBuilder("bash", "-c", script, release.toString())
            .directory(ROOT.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(copy.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, copy.waitFor(), output);

    assertEquals(List.of(), brokenLinks(release, pages(release)));
    assertEquals(pages(DOCS).size(), pages(release.resolve("docs")).size());
    String linksOnlyToPages = "docs/operating/README.md";
    assertEquals(
        Files.readString(ROOT.resolve(linksOnlyToPages)),
        Files.readString(release.resolve(linksOnlyToPages)));
  }

  /// A page has the commands that a person types. `testing/architecture/docs/documentation` does
  /// the waiting.
  @Test
  void noCommandWaitsInALoop() throws IOException {
    Set<String> loops = new TreeSet<>();
    for (Path page : pages(DOCS)) {
      for (String block : find("(?s)```sh(.*?)```", Files.readString(page))) {
        loops.addAll(find("(?m)^ *((?:until|while) .*)", block));
      }
    }
    assertEquals(Set.of(), loops);
  }

  /// A folder's README is the index of its pages, and is itself in the index above it.
  @Test
  void everyPageIsInAnIndex() throws IOException {
    List<Path> missing = new ArrayList<>();
    for (Path page : pages(DOCS)) {
      Path folder = page.endsWith("README.md") ? page.getParent().getParent() : page.getParent();
      if (!Files.readString(folder.resolve("README.md")).contains("](" + folder.relativize(page))) {
        missing.add(ROOT.relativize(page));
      }
    }
    assertEquals(List.of(), missing);
  }

  @Test
  void brokenLinksAreFound(@TempDir Path folder) throws IOException {
    Files.writeString(folder.resolve("A.java"), "class A {\n  void run() {\n    b.gone();\n  }\n}");
    String page =
        """
        # The `top`
        [good](#the-top) [heading](#bottom) [file](other.md) [`A.run`] [`A.undefined`]

        [`A.run`]: A.java
        [`A.gone`]: A.java
        [`B`]: A.java
        """;
    assertEquals(
        List.of("heading", "file", "`A.gone`", "`B`", "`A.undefined`"),
        brokenLinks(Files.writeString(folder.resolve("page.md"), page)));
  }

  @Test
  void flagsAndMetricsOnTheOperatorsPagesAreInTheReferences() throws IOException {
    String name = "(--[a-z][a-z-]+|\\betcdj?_[a-z_]+)";
    Set<String> unknown = new TreeSet<>();
    for (Path page : pages(DOCS.resolve("operating"))) {
      // Shell blocks and Prometheus' command have the flags of other programs.
      String text =
          Files.readString(page).replaceAll("(?s)```sh.*?```|`prometheus .*?`|_bucket", "");
      unknown.addAll(find(name, text));
    }
    for (String reference :
        List.of(
            "configuration.md",
            "metrics.md",
            "etcdctl-j.md",
            "etcdutl-j.md",
            "../bin/image",
            "../bin/etcd-j",
            "../server/src/main/java/dev/etcdj/server/config/flags/GatewayFlags.java")) {
      unknown.removeAll(find(name, Files.readString(DOCS.resolve(reference))));
    }
    assertEquals(Set.of("--reuse-values", "--set"), unknown, "only Helm's flags");
  }

  @Test
  void everyAlertIsExplained() throws IOException {
    assertEquals(
        find("alert: (\\w+)", Files.readString(DOCS.resolve("operating/monitoring/alerts.yaml"))),
        find("(?m)^\\| `(\\w+)`", Files.readString(DOCS.resolve("operating/monitoring.md"))));
  }

  private static List<String> brokenLinks(Path root, List<Path> pages) throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      brokenLinks(page).forEach(link -> broken.add(root.relativize(page) + ": " + link));
    }
    return broken;
  }

  /// The texts of the links that lead nowhere.
  private static List<String> brokenLinks(Path page) throws IOException {
    String text = prose(page);
    List<String> broken = new ArrayList<>();
    Matcher link = LINK.matcher(text);
    while (link.find()) {
      Path target = link.group(2).isEmpty() ? page : page.resolveSibling(link.group(2));
      if (!Files.exists(target)
          || (link.group(3) != null && !anchors(target).contains(link.group(3)))
          || (link.group(2).endsWith(".java") && !declares(target, link.group(1)))) {
        broken.add(link.group(1));
      }
    }
    find("\\[(`[\\w.]+`)](?!\\()", text).stream()
        .filter(reference -> !text.contains("\n[" + reference + "]: "))
        .forEach(broken::add);
    return broken;
  }

  /// Whether the source declares the class and member that a link's text names, if it names one.
  private static boolean declares(Path source, String text) throws IOException {
    Matcher name = Pattern.compile("`(\\w+)(?:\\.(?!java`)(\\w+))?`").matcher(text);
    if (!name.matches()) {
      return true;
    }
    // The formatter indents members by two columns, and the components of a record by four.
    String code = Files.readString(source);
    return source.endsWith(name.group(1) + ".java")
        && (name.group(2) == null
            || !find("(?m)^(  [\\w<][^=(\n]*| {4}(?!return)\\w+) " + name.group(2) + "\\b", code)
                .isEmpty());
  }

  private static Set<String> anchors(Path page) throws IOException {
    return find("(?m)^#+ (.*)", prose(page)).stream()
        .map(title -> title.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
        .collect(Collectors.toSet());
  }

  private static String prose(Path page) throws IOException {
    return Files.readString(page).replaceAll("(?s)```.*?```", "");
  }

  /// The first group of every match.
  private static Set<String> find(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Leaves out the folders that builds and other tests write to.
  private static List<Path> pages(Path folder) throws IOException {
    Set<Path> pages = new TreeSet<>();
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path inner, BasicFileAttributes attributes) {
            return Stream.of("target", "build", "node_modules").anyMatch(inner::endsWith)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.toString().endsWith(".md")) {
              pages.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return List.copyOf(pages);
  }
}

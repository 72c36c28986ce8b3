package dev.etcdj.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.MalformedInputException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the citations in the tree against the rules that `testing/conformance/rules/*.md` state.
final class RuleIndex {
  private static final String FOLDER = "testing/conformance/rules";
  private static final String FAMILIES = "KV|WATCH|LEASE|CLUS|RAFT|MAINT|LIM|ERR|AUTH|CONC";

  private static final Pattern STATEMENT =
      Pattern.compile("^### ((" + FAMILIES + ")-(\\d+)) (.+)$", Pattern.MULTILINE);

  /// `KV-39`, `KV-20..23`, `CLUS-1..CLUS-4`, `MAINT-90 to MAINT-104`, and what may follow each:
  /// `, 21, 30..33`. A number counts only where a list could go on or end, so that "KV-39, 3 keys"
  /// cites one rule.
  private static final Pattern CITATION =
      Pattern.compile(
          "\\b("
              + FAMILIES
              + ")-([1-9]\\d*)(?:(?:\\.\\.(?:\\1-)?| to \\1-)([1-9]\\d*))?"
              + "((?:, [1-9]\\d*(?:\\.\\.[1-9]\\d*)?(?=[,;:)]|\\.?\\s|\\.?$))*)");

  private static final Pattern FURTHER = Pattern.compile("([1-9]\\d*)(?:\\.\\.([1-9]\\d*))?");

  /// Joins the lines of a comment, so that a list of citations may be wrapped.
  private static final Pattern COMMENT_WRAP = Pattern.compile("\\n\\s*(?:///|//|\\*|#) ?");

  private static final Set<String> SKIPPED = Set.of("target", ".git", ".idea", ".mvn");
  private static final Set<String> ENDINGS =
      Set.of("java", "go", "py", "sh", "txt", "md", "proto", "yaml", "yml");
  private static final long LONGEST_BYTES = 2 << 20;

  record Id(String family, int number) implements Comparable<Id> {
    @Override
    public int compareTo(Id other) {
      return Comparator.comparing(Id::family).thenComparingInt(Id::number).compare(this, other);
    }

    @Override
    public String toString() {
      return family + "-" + number;
    }
  }

  private final Path root;
  private final Set<Id> rules = new TreeSet<>();
  private final List<String> problems = new ArrayList<>();

  private RuleIndex(Path root) {
    this.root = root;
  }

  /// Reads the whole tree that the working directory lies in.
  static RuleIndex read() throws IOException {
    RuleIndex index = new RuleIndex(root());
    index.readStatements();
    index.readCitations();
    return index;
  }

  /// The folder of the whole project.
  static Path root() throws IOException {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve(FOLDER))) {
      root = root.getParent();
      if (root == null) {
        throw new IOException("no " + FOLDER + " above " + Path.of("").toAbsolutePath());
      }
    }
    return root;
  }

  /// Whether a folder holds nothing that was written by hand.
  static boolean isSkipped(Path folder) {
    return SKIPPED.contains(folder.getFileName().toString());
  }

  /// What is wrong, with the place: citations of rules that are not stated, and rules stated
  /// twice or on a page where they do not belong.
  List<String> problems() {
    return problems;
  }

  private void readStatements() throws IOException {
    try (Stream<Path> pages = Files.list(root.resolve(FOLDER))) {
      for (Path page : pages.sorted().toList()) {
        String name = page.getFileName().toString();
        if (!name.endsWith(".md") || name.equals("README.md")) {
          continue;
        }
        String last = "";
        int lastNumber = 0;
        Matcher matcher = STATEMENT.matcher(Files.readString(page));
        while (matcher.find()) {
          Id id = new Id(matcher.group(2), Integer.parseInt(matcher.group(3)));
          if (!rules.add(id)) {
            problems.add(FOLDER + "/" + name + " states " + id + " a second time");
          }
          if (!last.isEmpty() && (!id.family().equals(last) || id.number() < lastNumber)) {
            problems.add(FOLDER + "/" + name + " has " + id + " out of order");
          }
          last = id.family();
          lastNumber = id.number();
        }
      }
    }
  }

  private void readCitations() throws IOException {
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
            return isSkipped(dir) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile() && attributes.size() <= LONGEST_BYTES && isText(file)) {
              readCitations(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /// Files without an ending are scripts where they lie in `bin`, `.ci` or `testing`.
  private static boolean isText(Path file) {
    String name = file.getFileName().toString();
    int dot = name.lastIndexOf('.');
    return dot < 0 || ENDINGS.contains(name.substring(dot + 1));
  }

  private void readCitations(Path file) {
    String text;
    try {
      text = Files.readString(file, StandardCharsets.UTF_8);
    } catch (MalformedInputException e) {
      return; // not text
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (file.endsWith("RuleIndex.java") || !CITATION.matcher(text).find()) {
      return;
    }
    Path path = root.relativize(file);
    String name = path.toString().replace('\\', '/');
    Matcher matcher = CITATION.matcher(COMMENT_WRAP.matcher(text).replaceAll(" "));
    while (matcher.find()) {
      String family = matcher.group(1);
      cite(name, family, matcher.group(2), matcher.group(3));
      Matcher further = FURTHER.matcher(matcher.group(4));
      while (further.find()) {
        cite(name, family, further.group(1), further.group(2));
      }
    }
  }

  private void cite(String file, String family, String from, String to) {
    Id first = new Id(family, Integer.parseInt(from));
    Id last = to == null ? first : new Id(family, Integer.parseInt(to));
    for (Id end : new TreeSet<>(List.of(first, last))) {
      if (!rules.contains(end)) {
        problems.add(file + " cites " + end + ", which " + FOLDER + " does not state");
      }
    }
  }
}

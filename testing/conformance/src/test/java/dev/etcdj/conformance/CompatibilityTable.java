package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.conformance.Pair.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The results of one test by RPC, as a table of `docs/compatibility.md`. With `-Drewrite=true`
/// the table is written, else it is compared.
final class CompatibilityTable {
  private static final Path PAGE = Path.of("../../docs/compatibility.md");

  private final String section;

  /// By RPC, the answers of the programs in which nothing differed from etcd.
  private final Map<String, List<Outcome>> answers = new TreeMap<>();

  private int equalPrograms;

  CompatibilityTable(String section) {
    this.section = section;
  }

  void add(Program program, Verdict verdict) {
    if (verdict.differs()) {
      return;
    }
    equalPrograms++;
    for (int at = 0; at < program.steps().size(); at++) {
      Outcome outcome = verdict.outcomes().get(at);
      program
          .steps()
          .get(at)
          .rpc()
          .map(rpc -> rpc.substring(rpc.lastIndexOf('.') + 1).replace('/', '.'))
          .ifPresent(rpc -> answers.computeIfAbsent(rpc, _ -> new ArrayList<>()).add(outcome));
    }
  }

  /// Ends a run. The page shows a whole run on single members, so any other run leaves it alone:
  /// one that found a difference has failed already.
  ///
  /// @param programs how many a whole run has
  void checkPage(int programs) throws IOException {
    boolean whole = equalPrograms == programs && Integer.getInteger("members", 1) == 1;
    String table = table();
    answers.clear();
    equalPrograms = 0;
    if (!whole) {
      return;
    }
    String page = Files.readString(PAGE);
    String from = "<!-- generated: " + section + " -->\n";
    int start = page.indexOf(from) + from.length();
    int end = page.indexOf("<!-- end of " + section + " -->");
    assertTrue(page.contains(from) && end >= start, PAGE + " has no section " + section);
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(PAGE, page.substring(0, start) + table + page.substring(end));
    } else {
      assertEquals(table, page.substring(start, end), "-Drewrite=true updates " + PAGE);
    }
  }

  private String table() {
    StringBuilder table = new StringBuilder();
    table.append(equalPrograms).append(" programs, none with a difference.\n\n");
    table.append("| RPC | status codes seen |\n|---|---|\n");
    answers.forEach(
        (rpc, outcomes) -> table.append("| %s | %s |\n".formatted(rpc, codes(outcomes))));
    return table.toString();
  }

  private static String codes(List<Outcome> outcomes) {
    return outcomes.stream()
        .map(Outcome::code)
        .distinct()
        .sorted()
        .map(Enum::name)
        .collect(Collectors.joining(", "));
  }
}

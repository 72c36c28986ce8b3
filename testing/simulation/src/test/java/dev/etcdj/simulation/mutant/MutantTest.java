package dev.etcdj.simulation.mutant;

import static java.util.Map.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Guarantee: the simulation notices each kind of fault it is there for.
///
/// Method: each mutant's sources are compiled in process and loaded in place of the product's; then
/// seeds are run until one fails. `-Dmutants=all` runs it, `-Dmutants=vote` only those with that in
/// their name. Writes the table to `target/mutants.md`.
@EnabledIfSystemProperty(named = "mutants", matches = ".*")
class MutantTest {
  private static final long SEEDS = 2_000;
  private static final long DISASTER_SEEDS = 1_000;
  private static final Path TABLE = Path.of("target", "mutants.md");
  private static final StringBuilder ROWS = new StringBuilder();

  /// Seeds that are tried first, for faults that few seeds find. They only save time: if one misses
  /// its fault, the search begins at 1.
  private static final Map<String, Integer> KNOWN_SEEDS =
      Map.ofEntries(
          entry("vote before fsync", 45),
          entry("consistent_index in another transaction than its data", 97),
          entry("commit an entry of an earlier term by counting", 179),
          entry("serve a linearizable read without quorum", 135),
          entry("let a learner stand for election", 27),
          entry("auto-join gives an empty member its former ID", 15),
          entry("joint quorum counted as simple", 73),
          entry("a removed member elects", 150),
          entry("a snapshot installed without its membership", 25),
          entry("a learner that campaigns", 25),
          entry("reads: a restarted voter votes at once", 42),
          entry("disaster: a waiting founder clears its data directory without looking", 37),
          entry("disaster: nobody checks the objects after their upload", 121),
          entry("disaster: a restore by time ignores that the clock has jumped", 247),
          entry("disaster: recover-quorum is advised although members do not respond", 114),
          entry("disaster: members bootstrap beside their backup", 47),
          entry("disaster: a founder replaces a cluster that uploads", 40),
          entry("disaster: a copy claims the original's backup", 98));

  private static final String WANTED = System.getProperty("mutants", "all");

  static final List<Mutant> ALL =
      Stream.of(
              Mutants.ALL,
              ClusterMutants.ALL,
              ClusterMutants.OF_ETCDS_HISTORY,
              ReadMutants.ALL,
              ReactionMutants.ALL,
              OverloadMutants.ALL,
              DisasterMutants.ALL)
          .flatMap(List::stream)
          .filter(mutant -> WANTED.equals("all") || mutant.kind().contains(WANTED))
          .toList();

  @BeforeAll
  static void head() {
    ROWS.append("| fault planted | in | caught by seed | check that spoke |\n|---|---|---|---|\n");
  }

  @ParameterizedTest
  @FieldSource("ALL")
  void isNoticed(Mutant mutant) throws Exception {
    Class<?> seeds = MutantLoader.of(mutant).loadClass(mutant.catcher().className);
    Method search = seeds.getDeclaredMethod("firstFailure", long.class, long.class);
    search.setAccessible(true);
    long count = mutant.catcher() == Mutant.Catcher.DISASTER ? DISASTER_SEEDS : SEEDS;
    Integer known = KNOWN_SEEDS.get(mutant.kind());
    String[] failure = known == null ? null : (String[]) search.invoke(null, known.longValue(), 1L);
    // A seed may show the fault to another check first, and the search then goes on.
    for (long from = 1; from <= count && !isWanted(mutant, failure); ) {
      failure = (String[]) search.invoke(null, from, count - from + 1);
      from = failure == null ? count + 1 : Long.parseLong(failure[0]) + 1;
    }
    assertNotNull(failure, () -> "no seed up to " + count + " notices: " + mutant);
    if (mutant.check() != null) {
      assertEquals(mutant.check(), failure[1], failure[2]);
    }
    String file = mutant.edits().getFirst().file();
    String seed = failure[0] + (mutant.catcher() == Mutant.Catcher.RAFT ? " (raft)" : "");
    String row =
        "| %s | `%s` | %s | %s |%n"
            .formatted(mutant.kind(), file.substring(file.lastIndexOf('/') + 1), seed, failure[1]);
    System.out.print(row);
    ROWS.append(row);
  }

  private static boolean isWanted(Mutant mutant, String[] failure) {
    return failure != null && (mutant.check() == null || mutant.check().equals(failure[1]));
  }

  @AfterAll
  static void writeTable() throws IOException {
    if (Files.isDirectory(TABLE.getParent())) {
      Files.writeString(
          TABLE, ROWS, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING);
    }
  }
}

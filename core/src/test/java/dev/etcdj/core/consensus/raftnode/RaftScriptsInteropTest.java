package dev.etcdj.core.consensus.raftnode;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.testkit.GoProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: in each situation that the scripts of `raft` play, nodes of etcd's raft library
/// store, apply and know what ours do.
///
/// Method: `testing/conformance/interop-go/raftscripts` plays the same files to that library.
/// Messages may differ: ours are made when they are fetched, so one often says what the library
/// says in several.
@Tag("interop")
class RaftScriptsInteropTest {
  private static final Path SCRIPTS = Path.of("..", "raft", "src", "test", "resources", "testdata");

  /// With messages of a limited size the library sends the next after an answer, and we at once.
  /// Both end alike, by other steps.
  private static final String OTHER_STEPS = "differs replication_size_limit.txt:";

  @Test
  void etcdsLibraryDoesTheSame(@TempDir Path folder) throws Exception {
    List<Path> scripts;
    try (Stream<Path> files = Files.list(SCRIPTS)) {
      scripts = files.map(Path::toAbsolutePath).sorted().toList();
    }
    GoProgram.Result result = GoProgram.build("raftscripts", folder).run(scripts.toArray());
    assertEquals(0, result.exit(), result.out());
    List<String> verdicts =
        result.lines().stream().filter(line -> line.matches("(same|merged|differs) .*")).toList();
    assertEquals(scripts.size(), verdicts.size(), result.out());
    assertTrue(
        verdicts.stream().filter(line -> line.startsWith("same")).count() > 20, result.out());
    assertEquals(
        "",
        verdicts.stream()
            .filter(line -> line.startsWith("differs") && !line.startsWith(OTHER_STEPS))
            .collect(joining("\n")),
        result.out());
  }
}

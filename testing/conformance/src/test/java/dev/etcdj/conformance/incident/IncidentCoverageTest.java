package dev.etcdj.conformance.incident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: each kind of finding has a test that causes it, ends it and finds it in the history,
/// and a row in the manual.
class IncidentCoverageTest {
  @Test
  void everyFindingHasATest() {
    Set<Kind> missing = EnumSet.allOf(Kind.class);
    Stream.of(
            SpaceIncidentTest.class,
            SetupIncidentTest.class,
            NetworkIncidentTest.class,
            ResourceIncidentTest.class,
            ClientIncidentTest.class)
        .flatMap(tests -> Stream.of(tests.getDeclaredMethods()))
        .filter(test -> test.isAnnotationPresent(Test.class))
        .map(test -> test.getAnnotation(Ends.class))
        .filter(Ends::history)
        .flatMap(ends -> Stream.of(ends.value()))
        .forEach(missing::remove);
    assertEquals(Set.of(), missing);
  }

  @Test
  void everyFindingIsDocumented() throws IOException {
    String page = Files.readString(Path.of("../../docs/formats/doctor.md"));
    for (Kind kind : Kind.values()) {
      assertTrue(page.contains("`" + kind.word() + "`"), kind.word());
    }
  }
}

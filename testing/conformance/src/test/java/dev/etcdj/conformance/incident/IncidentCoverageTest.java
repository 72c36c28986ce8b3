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

/// Guarantee: each kind of finding has a test that causes and ends it, and a row in the manual.
class IncidentCoverageTest {
  @Test
  void everyFindingHasATest() {
    Set<Kind> missing = EnumSet.allOf(Kind.class);
    Stream.of(
            SpaceIncidentTest.class,
            SetupIncidentTest.class,
            NetworkIncidentTest.class,
            ResourceIncidentTest.class)
        .flatMap(tests -> Stream.of(tests.getDeclaredMethods()))
        .filter(test -> test.isAnnotationPresent(Test.class))
        .flatMap(test -> Stream.of(test.getAnnotation(Ends.class).value()))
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

package dev.etcdj.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Guarantee: text that is not ASCII is accepted, unless the JVM replaced some of its bytes.
class ProcessTextTest {
  @Test
  void decodedTextAndForeignVariablesPass() {
    assertEquals(
        Optional.empty(),
        ProcessText.problem(List.of("--data-dir=grün"), Map.of("OTHER", "gr\uFFFDn")));
  }

  @Test
  void theRefusalNamesThePlaceButNotTheValue() {
    assertRefused("the value of --name", List.of("--name=secret\uFFFD"), Map.of());
    assertRefused("argument 2", List.of("--name", "secret\uFFFD"), Map.of());
    assertRefused("the value of ETCD_NAME", List.of(), Map.of("ETCD_NAME", "secret\uFFFD"));
  }

  @Test
  void bothSignsForMicroAreRead() {
    assertEquals(1_000, Durations.parse("1\u00B5s"));
    assertEquals(1_000, Durations.parse("1\u03BCs"));
  }

  private static void assertRefused(
      String place, List<String> arguments, Map<String, String> environment) {
    String problem = ProcessText.problem(arguments, environment).orElseThrow();
    assertTrue(problem.startsWith(place + " is not "), problem);
    assertFalse(problem.contains("secret"), problem);
  }
}

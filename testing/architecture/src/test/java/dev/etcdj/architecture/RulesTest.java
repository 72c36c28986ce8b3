package dev.etcdj.architecture;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Guarantee: each rule that code, tests or pages cite is stated in `testing/conformance/rules`.
class RulesTest {
  @Test
  void everyCitedRuleIsStated() throws IOException {
    RuleIndex index = RuleIndex.read();
    assertTrue(index.problems().isEmpty(), () -> String.join("\n", index.problems()));
  }
}

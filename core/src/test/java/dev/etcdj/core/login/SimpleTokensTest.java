package dev.etcdj.core.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Guarantees the life of simple tokens. Source: auth.md AUTH-14, AUTH-55, AUTH-57, AUTH-59.
class SimpleTokensTest {
  private long now = 1;
  private final SimpleTokens tokens = new SimpleTokens(300, () -> now, new Random(1)::nextBytes);

  @Test
  void aPrefixIsSixteenLettersThatDiffer() {
    String prefix = tokens.newPrefix();
    assertTrue(prefix.matches("[A-Za-z]{16}"), prefix);
    assertNotEquals(prefix, tokens.newPrefix());
    assertEquals(12, tokens.creationIndex(prefix + ".12"));
    assertEquals(0, tokens.creationIndex(prefix));
    assertEquals(0, tokens.creationIndex(prefix + ".-3"));
    assertEquals(0, tokens.creationIndex(prefix + ".1x"));
  }

  @Test
  void aTokenStandsForItsUserAtAnyRevisionUntilHeIsLoggedOut() {
    tokens.loggedIn("alice", "a.1");
    tokens.loggedIn("alice", "a.2");
    tokens.loggedIn("bob", "b.3");
    assertEquals(new AuthInfo("alice", 4), tokens.find("a.1", 4));
    assertEquals(new AuthInfo("alice", 5), tokens.find("a.1", 5));
    tokens.loggedOut("alice");
    assertNull(tokens.find("a.1", 5));
    assertNull(tokens.find("a.2", 5));
    assertNotNull(tokens.find("b.3", 5));
    tokens.allLoggedOut();
    assertNull(tokens.find("b.3", 5));
  }

  @Test
  void aTokenExpiresAlsoIfTheSweepIsLate() {
    tokens.loggedIn("alice", "a.1");
    now += 300 + SimpleTokens.SWEEP_NANOS;
    assertNotNull(tokens.find("a.1", 1));
    now += 301 + SimpleTokens.SWEEP_NANOS;
    assertNull(tokens.find("a.1", 1));
  }

  @Test
  void beyondTheLimitTheIdlestGo() {
    for (int i = 0; i < SimpleTokens.MAX_TOKENS; i++) {
      tokens.loggedIn("u", "t." + i);
      now++;
    }
    assertNotNull(tokens.find("t.0", 1));
    tokens.loggedIn("u", "one more");
    assertNotNull(tokens.find("t.0", 1));
    assertNull(tokens.find("t.1", 1));
    assertNotNull(tokens.find("one more", 1));
    assertNotNull(tokens.find("t." + (SimpleTokens.MAX_TOKENS - 1), 1));
  }
}

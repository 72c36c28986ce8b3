package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: no more than the limit is held, except for one that is larger by itself.
class ByteCountTest {
  @Test
  void refusesWhatDoesNotFitAndForgetsIt() {
    ByteCount count = new ByteCount(100);
    assertTrue(count.take(60));
    assertFalse(count.take(41));
    assertTrue(count.take(40));
    count.giveBack(100);
    assertTrue(count.take(1_000), "alone");
    assertFalse(count.take(1));
    assertEquals(1_000, count.held());
  }
}

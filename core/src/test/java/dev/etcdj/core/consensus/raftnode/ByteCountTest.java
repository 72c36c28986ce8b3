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
    assertTrue(count.tryAcquire(60));
    assertFalse(count.tryAcquire(41));
    assertTrue(count.tryAcquire(40));
    count.release(100);
    assertTrue(count.tryAcquire(1_000), "alone");
    assertFalse(count.tryAcquire(1));
    assertEquals(1_000, count.held());
  }
}

package dev.etcdj.server.durable.defrag;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.mvcc.backend.BackendSpace;
import org.junit.jupiter.api.Test;

/// Guarantee: a member defragments by itself only when that halves its file, and not in a loop.
class AutoDefragmentationTest {
  private BackendSpace space;
  private int runs;
  private final AutoDefragmentation auto = new AutoDefragmentation(() -> space, () -> runs++);

  private void look(int times, long fileMib, long usedMib) {
    space = new BackendSpace(1L << 40, fileMib << 20, usedMib << 20, null);
    for (int i = 0; i < times; i++) {
      auto.look();
    }
  }

  @Test
  void halfOfTheFileOrAFewMegabytesAreNotWorthIt() {
    look(3, 100, 50);
    look(3, 16, 1);
    assertEquals(0, runs);
  }

  @Test
  void itWaitsUntilTheCompactionHasEnded() {
    look(1, 100, 100);
    look(1, 100, 40);
    look(1, 100, 10);
    assertEquals(0, runs);
    look(1, 100, 11);
    assertEquals(1, runs);
  }

  @Test
  void aRunThatDidNotHelpIsRepeatedAfterAPause() {
    look(2 + AutoDefragmentation.PAUSE_LOOKS, 100, 10);
    assertEquals(1, runs);
    look(1, 100, 10);
    assertEquals(2, runs);
  }
}

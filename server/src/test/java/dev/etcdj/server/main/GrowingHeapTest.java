package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a heap is marked once for each 24 MiB that it grows by, and not while it stands.
class GrowingHeapTest {
  private final List<Long> markedAt = new ArrayList<>();
  private long mebibytes = 100;
  private long needed = 100;
  private final GrowingHeap heap = new GrowingHeap(() -> mebibytes << 20, this::mark);

  private void mark() {
    markedAt.add(mebibytes);
    mebibytes = Math.min(mebibytes, needed);
  }

  private void lookAt(long... sizes) {
    for (long size : sizes) {
      mebibytes = size;
      heap.look();
    }
  }

  @Test
  void smallStepsAddUp() {
    lookAt(110, 120, 130, 110, 126);
    assertEquals(List.of(130L, 126L), markedAt);
  }

  @Test
  void aHeapThatIsNeededIsMarkedOnce() {
    needed = 500;
    lookAt(500, 500, 510);
    assertEquals(List.of(500L), markedAt);
  }

  @Test
  void growthCountsFromWhereItHadShrunkTo() {
    lookAt(64, 92);
    assertEquals(List.of(92L), markedAt);
  }
}

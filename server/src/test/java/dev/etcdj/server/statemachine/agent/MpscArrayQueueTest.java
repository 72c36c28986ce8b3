package dev.etcdj.server.statemachine.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: everything that was taken comes out once, in the order of each thread that gave it,
/// and never more is kept than there is room for.
class MpscArrayQueueTest {
  private static final int PRODUCERS = 3;
  private static final int EACH = 200_000;

  @Test
  void aFullOneRefusesUntilSomethingIsTaken() {
    MpscArrayQueue<Integer> queue = new MpscArrayQueue<>(3);
    for (int i = 0; i < 4; i++) {
      assertTrue(queue.offer(i));
    }
    assertFalse(queue.offer(4));
    assertEquals(0, queue.poll());
    assertEquals(3, queue.size());
    assertTrue(queue.offer(5));
    assertFalse(queue.offer(6));
    for (int expected : List.of(1, 2, 3, 5)) {
      assertEquals(expected, queue.poll());
    }
    assertNull(queue.poll());
  }

  @Test
  void manyThreadsLoseAndMixNothing() throws InterruptedException {
    MpscArrayQueue<int[]> queue = new MpscArrayQueue<>(64);
    List<Thread> producers = new ArrayList<>();
    for (int producer = 0; producer < PRODUCERS; producer++) {
      int self = producer;
      producers.add(
          Thread.ofPlatform()
              .start(
                  () -> {
                    for (int i = 0; i < EACH; i++) {
                      while (!queue.offer(new int[] {self, i})) {
                        Thread.yield();
                      }
                    }
                  }));
    }
    int[] next = new int[PRODUCERS];
    for (int taken = 0; taken < PRODUCERS * EACH; ) {
      int[] element = queue.poll();
      if (element == null) {
        Thread.yield();
      } else {
        assertEquals(next[element[0]]++, element[1]);
        taken++;
      }
    }
    for (Thread producer : producers) {
      producer.join();
    }
    assertNull(queue.poll());
  }
}

package dev.etcdj.server.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: what is let in stays below the limit, everything that waits gets its turn, and a
/// connection with much to send does not keep the others from sending.
class RequestMemoryTest {
  private final RequestMemory memory = new RequestMemory(100);
  private final List<String> admitted = new ArrayList<>();

  private RequestMemory.Rest rest(String connection, int bytes) {
    return new RequestMemory.Rest(connection, bytes, () -> admitted.add(connection + bytes));
  }

  @Test
  void connectionsTakeTurns() {
    RequestMemory.Rest first = rest("a", 60);
    assertTrue(memory.admit(first));
    assertFalse(memory.admit(rest("a", 61)));
    assertFalse(memory.admit(rest("a", 62)));
    assertFalse(memory.admit(rest("b", 63)));
    assertFalse(memory.admit(rest("b", 1)), "there would be room, but others wait");
    assertTrue(memory.isWanted());
    memory.release(first);
    assertEquals(List.of("a61"), admitted);
  }

  @Test
  void everybodyWhoFitsGoesOnWhenRoomIsMade() {
    RequestMemory.Rest first = rest("a", 100);
    memory.admit(first);
    memory.admit(rest("a", 40));
    memory.admit(rest("b", 30));
    memory.admit(rest("a", 50));
    memory.admit(rest("c", 20));
    memory.release(first);
    assertEquals(List.of("a40", "b30", "c20"), admitted);
    assertEquals(90, memory.bytes());
  }

  @Test
  void whoGivesUpWaitingMakesWay() {
    RequestMemory.Rest first = rest("a", 50);
    memory.admit(first);
    RequestMemory.Rest large = rest("b", 90);
    memory.admit(large);
    memory.admit(rest("c", 50));
    memory.release(large);
    assertEquals(List.of("c50"), admitted);
  }

  @Test
  void oneLargerThanTheLimitIsLetInAlone() {
    RequestMemory.Rest huge = rest("a", 1_000);
    assertTrue(memory.admit(huge));
    assertFalse(memory.admit(rest("b", 1)));
    memory.release(huge);
    assertEquals(List.of("b1"), admitted);
  }

  @Test
  void whatComesUnaskedIsRefusedInTwoSteps() {
    int heavy = RequestMemory.LIGHT_BYTES + 1;
    assertTrue(memory.begin(100));
    assertFalse(memory.refuses(heavy));
    assertTrue(memory.begin(100));
    assertTrue(memory.refuses(heavy));
    assertFalse(memory.refuses(RequestMemory.LIGHT_BYTES));
    assertFalse(memory.refuses(RequestMemory.WINDOW_BYTES + 1), "was let in");
    assertFalse(memory.begin(1));
    memory.end(101);
    assertFalse(memory.refuses(heavy));
  }
}

package dev.etcdj.server.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: long requests take half of the pool, the others wait by flow, and only the longest
/// queue is refused.
class RequestMemoryTest {
  private final RequestMemory memory = new RequestMemory(200);
  private final List<String> outcomes = new ArrayList<>();

  private RequestMemory.Request rest(String connection, String key, int bytes) {
    RequestMemory.Request rest = memory.newRequest(connection);
    if (rest.reserve(
        bytes,
        ByteString.copyFromUtf8(key),
        () -> outcomes.add(key),
        () -> outcomes.add("refused " + key))) {
      outcomes.add(key);
    }
    return rest;
  }

  @Test
  void flowsOnOneConnectionTakeTurns() {
    RequestMemory.Request first = rest("a", "first", 100);
    List.of("/flood/1", "/flood/2", "/flood/3", "/quiet/1").forEach(key -> rest("a", key, 40));
    assertTrue(memory.isWanted());
    first.release();
    assertEquals(List.of("first", "/flood/1", "/quiet/1"), outcomes);
    assertEquals(80, memory.bytes());
  }

  @Test
  void aRequestThatStopsWaitingMakesWay() {
    rest("a", "a", 50);
    RequestMemory.Request large = rest("b", "b", 90);
    rest("c", "c", 50);
    assertEquals(List.of("a"), outcomes, "there is room for c, but b was first");
    large.release();
    assertEquals(List.of("a", "c"), outcomes);
  }

  @Test
  void oneLargerThanTheLimitIsLetInAlone() {
    RequestMemory.Request huge = rest("a", "huge", 1_000);
    rest("b", "b", 1);
    assertEquals(List.of("huge"), outcomes);
    huge.release();
    assertEquals(List.of("huge", "b"), outcomes);
  }

  @Test
  void theLongestQueueMakesRoomForWhatArrives() {
    rest("a", "first", 100);
    List.of("/flood/1", "/flood/2", "/quiet/1").forEach(key -> rest("a", key, 40));
    assertTrue(memory.newRequest(this).setArriving(80));
    assertTrue(memory.newRequest(this).setArriving(10));
    assertEquals(List.of("first", "refused /flood/2"), outcomes);
    assertFalse(memory.newRequest(this).setArriving(20), "the pool is empty");
  }
}

package dev.etcdj.etcdctl.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantee: many tabs cause one reading, and the cache has a limit. Method: a clock set by hand.
class ResponseCacheTest {
  private long nanos;
  private int readings;
  private final ResponseCache cache = new ResponseCache(() -> nanos);

  private String get(String path) {
    return cache
        .get(new UiQuery(path, Map.of()), Duration.ofNanos(10), () -> UiResponse.json(++readings))
        .body()
        .toStringUtf8();
  }

  @Test
  void readsAgainOnlyWhenTheResponseIsOld() {
    assertEquals("1", get("/a"));
    nanos = 9;
    assertEquals("1", get("/a"));
    assertEquals("2", get("/b"));
    nanos = 10;
    assertEquals("3", get("/a"));
    assertEquals("2", get("/b"));
  }

  @Test
  void dropsTheLeastRecentlyUsedResponse() {
    get("/polled");
    get("/once");
    for (int i = 0; i < ResponseCache.MAX_RESPONSES; i++) {
      get("/" + i);
      assertEquals("1", get("/polled"));
    }
    assertEquals(Integer.toString(readings + 1), get("/once"));
  }
}

package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.embed.EtcdServer;
import io.netty.util.concurrent.EventExecutor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member whose peer event loop is blocked fails `/livez`.
///
/// Method: the loop of a real member is blocked. To save time, the test makes all but the last of
/// the watchdog's checks, and the watchdog's own thread makes that one.
@Timeout(120)
class StalledMemberTest {
  @Test
  void livezFailsWhileThePeerLoopIsBlocked(@TempDir Path folder) throws Exception {
    CompletableFuture<Void> release = new CompletableFuture<>();
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).start();
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest livez = HttpRequest.newBuilder(URI.create(server.endpoint() + "/livez")).build();
      assertEquals(200, http.send(livez, HttpResponse.BodyHandlers.discarding()).statusCode());
      EventLoops peers = peerLoops(server);
      try {
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        peers
            .group()
            .execute(
                () -> {
                  blocked.complete(null);
                  release.join();
                });
        blocked.get();
        LoopWatchdog watchdog = reachable(peers, LoopWatchdog.class).getFirst();
        for (int i = 0; i < LoopWatchdog.MAX_MISSED_CHECKS; i++) {
          watchdog.check();
        }
        while (peers.stalledLoop() == null) {
          Thread.sleep(20);
        }
        HttpResponse<String> response = http.send(livez, HttpResponse.BodyHandlers.ofString());
        assertEquals(503, response.statusCode());
        assertTrue(response.body().contains("event loop peer"), response.body());
      } finally {
        release.complete(null);
      }
    }
  }

  private static EventLoops peerLoops(EtcdServer server) throws Exception {
    for (EventLoops loops : reachable(server, EventLoops.class)) {
      EventExecutor loop = loops.group().next();
      if (loop.submit(() -> Thread.currentThread().getName()).get().startsWith("peer")) {
        return loops;
      }
    }
    throw new AssertionError("the member has no peer loop");
  }

  /// A member does not expose its parts, so this follows the fields of the server's own classes.
  private static <T> List<T> reachable(Object root, Class<T> type) throws IllegalAccessException {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Queue<Object> next = new ArrayDeque<>(List.of(root));
    while (!next.isEmpty()) {
      Object part = next.remove();
      if (!part.getClass().getName().matches("dev\\.etcdj\\.(server|core)\\..*")
          || !seen.add(part)) {
        continue;
      }
      for (Field field : part.getClass().getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
          Object value = field.get(part);
          if (value != null) {
            next.add(value);
          }
        }
      }
    }
    return seen.stream().filter(type::isInstance).map(type::cast).toList();
  }
}

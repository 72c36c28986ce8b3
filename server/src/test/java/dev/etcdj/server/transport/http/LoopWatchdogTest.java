package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.channel.DefaultEventLoop;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/// Guarantee: an event loop that makes no progress is logged with its stack and fails `/livez`
/// until it runs again. Method: a real loop is blocked, and the test makes the watchdog's checks.
@Timeout(30)
class LoopWatchdogTest {
  private final DefaultEventLoop loop = new DefaultEventLoop(new DefaultThreadFactory("watched"));
  private final LoopWatchdog watchdog = new LoopWatchdog(List.of(loop));
  private final CompletableFuture<Void> release = new CompletableFuture<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(LoopWatchdog.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Router router = new Router();

  @BeforeEach
  void setUp() {
    log.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
    Probe probe = new Probe();
    new HealthEndpoints(probe, probe).addTo(router);
  }

  @AfterEach
  void tearDown() {
    logger.detachAppender(log);
    logger.setLevel(null);
    release.complete(null);
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  @Test
  void aBlockedLoopIsReportedOnceAndRecovers() throws Exception {
    String name = loop.threadProperties().name();
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    loop.execute(() -> blockTheLoop(blocked));
    blocked.get();

    check(LoopWatchdog.MAX_MISSED_CHECKS);
    assertEquals("200 [+]serializable_read ok\nok\n", livez());

    check(20);
    assertEquals(
        "503 [-]event_loops failed: event loop %s makes no progress\n[+]serializable_read ok\n\n"
            .formatted(name),
        livez());
    assertEquals(1, log.list.size());
    String details = log.list.getFirst().getKeyValuePairs().toString();
    assertTrue(details.contains(name) && details.contains("blockTheLoop"), details);

    release.complete(null);
    loop.submit(() -> {}).get();
    check(1);
    assertEquals("200 [+]serializable_read ok\nok\n", livez());
    assertEquals("event loop makes progress again", log.list.getLast().getMessage());
  }

  @Test
  void aLoopThatWasShutDownIsNotStalled() throws Exception {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).get();
    check(20);
    assertNull(watchdog.stalledLoop());
  }

  private void blockTheLoop(CompletableFuture<Void> blocked) {
    blocked.complete(null);
    release.join();
  }

  private void check(int times) {
    for (int i = 0; i < times; i++) {
      watchdog.check();
    }
  }

  private String livez() throws Exception {
    Route.Buffered route = (Route.Buffered) ((Router.Found) router.match("GET", "/livez")).route();
    HttpCall call =
        new HttpCall(
            "GET",
            "/livez",
            "verbose",
            new DefaultHttpHeaders(),
            new byte[0],
            new InetSocketAddress(0));
    HttpReply reply = route.handler().handle(call).toCompletableFuture().get();
    return reply.status() + " " + new String(reply.body(), StandardCharsets.UTF_8);
  }

  /// A member that is healthy but for its loop.
  private final class Probe implements HealthProbe, HealthCounts {
    @Override
    public @Nullable String stalledLoop() {
      return watchdog.stalledLoop();
    }

    @Override
    public List<String> alarms() {
      return List.of();
    }

    @Override
    public @Nullable String shortage() {
      return null;
    }

    @Override
    public boolean hasLeader() {
      return true;
    }

    @Override
    public boolean isLearner() {
      return false;
    }

    @Override
    public CompletableFuture<Void> read(boolean linearizable) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public void health(boolean healthy) {}

    @Override
    public void check(String endpoint, String name, boolean passed) {}
  }
}

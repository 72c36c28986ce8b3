package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: calls to a member share a few connections, which are kept, and no kind of call holds
/// up another.
///
/// Method: a real HTTP server, which counts its connections and can hold the requests of one path.
@Timeout(60)
class PeerClientTest {
  private final TestMember caller = new TestMember(1);
  private final List<Channel> accepted = new CopyOnWriteArrayList<>();
  private final CompletableFuture<HttpReply> release = new CompletableFuture<>();
  private final Semaphore held = new Semaphore(0);
  private final Semaphore probes = new Semaphore(0);
  private final Listener server;
  private PeerClient client = caller.transport.client();

  PeerClientTest() throws IOException {
    Router router = new Router();
    CompletableFuture<HttpReply> atOnce = CompletableFuture.completedFuture(HttpReply.empty(200));
    router.add("POST", "/quick", new Route.Buffered(0, _ -> atOnce));
    Route holding =
        new Route.Buffered(
            0,
            _ -> {
              held.release();
              return release.copy();
            });
    router.add("POST", "/held", holding);
    router.add("POST", "/leases", holding);
    router.add(
        "GET",
        "/raft/probing",
        new Route.Buffered(
            0,
            _ -> {
              probes.release();
              return atOnce;
            }));
    server =
        Listener.open(
            caller.loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))).getFirst(),
            new ConnectionLimit("peer", 1_000, ConnectionCounts.NONE),
            ctx -> {
              accepted.add(ctx.channel());
              HttpServerHandler.install(ctx, new HttpServerOptions(router, 0));
            });
  }

  @AfterEach
  void close() {
    server.close();
    caller.close();
  }

  private CompletableFuture<PeerClient.Response> post(String path, long timeoutMillis) {
    URI url = URI.create("http://127.0.0.1:" + ((InetSocketAddress) server.address()).getPort());
    return client.call(
        url, "POST", path, new byte[0], "", TimeUnit.MILLISECONDS.toNanos(timeoutMillis), 0);
  }

  private List<CompletableFuture<PeerClient.Response>> burst(String path, int calls) {
    return Stream.generate(() -> post(path, 0)).limit(calls).toList();
  }

  private static void assertServed(List<CompletableFuture<PeerClient.Response>> calls) {
    calls.forEach(call -> assertEquals(200, call.join().status()));
  }

  @Test
  void aBurstOpensAFewConnectionsAndMoreOnlyWhileItLasts() throws Exception {
    long began = System.nanoTime();
    var calls = burst("/held", 300);
    held.acquire(CallQueues.FEW);
    release.complete(HttpReply.empty(200));
    assertServed(calls);
    long steps = 1 + (System.nanoTime() - began) / CallQueues.GROWTH_NANOS;
    assertTrue(accepted.size() <= steps * CallQueues.FEW, accepted.size() + " connections");
  }

  @Test
  void aBacklogGrowsToItsLimitAndHoldsUpNoOtherKind() throws Exception {
    var calls = burst("/held", 2 * CallQueues.MAX_IN_FLIGHT);
    held.acquire(CallQueues.MAX_IN_FLIGHT);
    assertEquals(200, post("/quick", 0).get().status());

    var late = assertThrows(ExecutionException.class, post("/held", 600)::get);
    assertInstanceOf(TimeoutException.class, late.getCause());
    assertEquals(0, held.availablePermits());

    release.complete(HttpReply.empty(200));
    assertServed(calls);
    assertEquals(CallQueues.MAX_IN_FLIGHT, held.availablePermits(), "the late call was not sent");
    assertEquals(CallQueues.MAX_IN_FLIGHT + 1, accepted.size());
  }

  @Test
  void aCallerLearnsOfEachRequestThatGetsAConnection() throws Exception {
    var calls = burst("/held", CallQueues.MAX_IN_FLIGHT);
    held.acquire(CallQueues.MAX_IN_FLIGHT);
    Semaphore sent = new Semaphore(0);
    client = client.whenSent(sent::release).repeatable();
    var waiting = burst("/held", 3);
    assertThrows(ExecutionException.class, post("/held", 100)::get);
    assertEquals(0, sent.availablePermits());

    release.complete(HttpReply.empty(200));
    assertServed(calls);
    assertServed(waiting);
    assertEquals(3, sent.availablePermits());
  }

  /// A peer port of etcd-j takes 256 connections from all members together.
  @Test
  void theSurplusConnectionsOfABurstCloseWithoutAProbe() throws Exception {
    int surplus = 4;
    openConnections("/held", IdleConnections.MAX_PROBED + surplus);
    assertTrue(closures().tryAcquire(surplus, 20, TimeUnit.SECONDS), "the surplus is still open");
    assertEquals(IdleConnections.MAX_PROBED, accepted.stream().filter(Channel::isOpen).count());
  }

  @Test
  void theConnectionsOfSingleKeepalivesAreAllKeptForTheNextWave() throws Exception {
    openConnections("/leases", IdleConnections.MAX_PROBED + 4);
    assertServed(burst("/quick", 1));
    assertFalse(closures().tryAcquire(2 * IdleConnections.SURPLUS_NANOS, TimeUnit.NANOSECONDS));
  }

  /// Leaves that many connections idle. They get no regular probes.
  private void openConnections(String path, int count) throws InterruptedException {
    client = new PeerClient(caller.transport.context().dialer(), TimeUnit.HOURS.toNanos(1));
    var calls = burst(path, count);
    held.acquire(count);
    release.complete(HttpReply.empty(200));
    assertServed(calls);
  }

  /// Returns a semaphore that gets a permit for each accepted connection that closes.
  private Semaphore closures() {
    Semaphore closed = new Semaphore(0);
    accepted.forEach(channel -> channel.closeFuture().addListener(_ -> closed.release()));
    return closed;
  }

  @Test
  void aBacklogInTheSecondQueueHoldsUpNoCallOfTheSamePath() throws Exception {
    PeerClient first = client;
    client = first.inSecondQueue();
    var backlog = burst("/held", 2 * CallQueues.MAX_IN_FLIGHT);
    held.acquire(CallQueues.MAX_IN_FLIGHT);

    client = first;
    var single = burst("/held", 1);
    held.acquire();

    release.complete(HttpReply.empty(200));
    assertServed(single);
    assertServed(backlog);
  }

  /// The first URL has a Raft stream, but refuses new connections.
  @Test
  void callsShareAConnectionToTheUrlThatCanBeDialed() throws Exception {
    int port = ((InetSocketAddress) server.address()).getPort();
    List<String> urls = List.of("http://127.0.0.2:" + port, "http://127.0.0.1:" + port);
    client.order().streamOpened(URI.create(urls.getFirst()));
    for (int i = 0; i < 5; i++) {
      var call = client.call(urls, "POST", "/quick", new byte[0], _ -> {}, 0, 0);
      assertEquals(200, call.get().status());
    }
    assertEquals(1, accepted.size());
  }

  @Test
  void idleConnectionsThatWereDroppedSilentlyCostOnlyOneTimeout() throws Exception {
    openConnections("/held", CallQueues.FEW);
    accepted.forEach(PeerClientTest::dropRequestsOf);

    var first = assertThrows(ExecutionException.class, post("/quick", 300)::get);
    assertInstanceOf(TimeoutException.class, first.getCause());
    assertEquals(200, post("/quick", 20_000).get().status());
  }

  @Test
  void aCallThatFindsOnlyAStaleConnectionUsesItAndOpensNoOther() throws Exception {
    long began = leaveAStaleConnection();
    assertServed(burst("/quick", 1));
    long waits = (System.nanoTime() - began) / CallQueues.GROWTH_NANOS;
    callAnotherUrl();
    assertTrue(accepted.size() <= 1 + waits, accepted.size() + " connections");
  }

  @Test
  void aStaleConnectionThatWasDroppedSilentlyCostsNoTimeout() throws Exception {
    leaveAStaleConnection();
    accepted.forEach(PeerClientTest::dropRequestsOf);
    assertEquals(200, post("/quick", 20_000).get().status());
  }

  /// Returns the time of its probe.
  private long leaveAStaleConnection() throws Exception {
    client = new PeerClient(caller.transport.context().dialer(), TimeUnit.SECONDS.toNanos(1));
    assertServed(burst("/quick", 1));
    probes.acquire();
    long probed = System.nanoTime();
    accepted.getFirst().eventLoop().submit(() -> {}).sync();
    callAnotherUrl();
    return probed;
  }

  /// Meanwhile the event loops handle what has arrived on the other connections.
  private void callAnotherUrl() throws Exception {
    assertEquals(
        200, client.call(caller.url, "GET", "/version", new byte[0], "", 0, 4096).get().status());
  }

  /// Netty skips a handler that another thread has added until the event loop has activated it.
  private static void dropRequestsOf(Channel channel) {
    var dropper =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
          }
        };
    channel.eventLoop().submit(() -> channel.pipeline().addFirst(dropper)).syncUninterruptibly();
  }

  @Test
  void anIdleConnectionIsProbedAndClosedInTheEnd() throws Exception {
    client = new PeerClient(caller.transport.context().dialer(), TimeUnit.MILLISECONDS.toNanos(10));
    assertServed(burst("/quick", 1));
    accepted.getFirst().closeFuture().sync();
    assertEquals(IdleConnections.MAX_PROBES, probes.availablePermits());
    assertEquals(1, accepted.size());
  }
}

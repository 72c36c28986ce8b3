package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpServer;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Transports that talk over real sockets: what arrives, in which order, and what is said of what
/// does not.
@Timeout(60)
class HttpPeerTransportTest {
  @Test
  void twoMembersExchangeEveryKindOfMessageInOrder() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      List<Message> sent = new ArrayList<>();
      for (int i = 0; i < 2000; i++) {
        sent.add(new Message.Append(1, 2, 3, 3, i, entries(3, i, 1, 100), i));
      }
      for (int i = 0; i < sent.size(); i += 50) {
        a.transport.send(sent.subList(i, i + 50));
      }
      for (Message message : sent) {
        assertEquals(message, b.next());
      }
      List<Message> others =
          List.of(
              new Message.Heartbeat(2, 1, 3, 9, Bytes.wrap(new byte[] {1, 2})),
              new Message.Vote(2, 1, 4, 3, 9, Bytes.EMPTY),
              new Message.ReadIndex(2, 1, 0, Bytes.wrap(new byte[] {0, 0, 0, 0, 0, 0, 0, 5})),
              new Message.Propose(2, 1, 0, entries(0, -1, 1, 10)),
              new Message.TransferLeader(2, 1, 3));
      b.transport.send(others);
      for (Message message : others) {
        assertEquals(message, a.next());
      }
      assertNotEquals(0, a.transport.activeSince(2));
      assertEquals(0, a.transport.activeSince(99));
    }
  }

  @Test
  void ofSeveralAppendResponsesToOneMemberInABatchOnlyTheLastLeaves() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      a.transport.send(
          List.of(
              response(5),
              response(6),
              new Message.HeartbeatResponse(1, 2, 3, Bytes.EMPTY),
              response(7)));
      assertInstanceOf(Message.HeartbeatResponse.class, b.next());
      assertEquals(response(7), b.next());
      a.transport.send(List.of(response(8)));
      assertEquals(response(8), b.next());
    }
  }

  @Test
  void messagesTakeThePipelineWhileNoStreamIsOpen() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      // b does not know a, so it opens no stream; it answers a as a remote.
      a.knows(b);
      Message vote = new Message.Vote(1, 2, 4, 3, 9, Bytes.EMPTY);
      a.transport.send(List.of(vote));
      assertEquals(vote, b.next());
      assertEquals(0, a.transport.activeSince(2));
    }
  }

  @Test
  void aRemoteThatNamedItsUrlsCanBeAnswered() throws Exception {
    try (TestMember a = new TestMember(1, 23761);
        TestMember b = new TestMember(2)) {
      a.knows(b);
      a.transport.send(List.of(new Message.PreVote(1, 2, 4, 3, 9, Bytes.EMPTY)));
      b.next();
      b.transport.send(List.of(new Message.PreVoteResponse(2, 1, 4, true)));
      assertEquals(new Message.PreVoteResponse(2, 1, 4, true), a.next());
    }
  }

  @Test
  void threeMembersGoOnAfterOneWasKilledAndCameBack() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      int port;
      try (TestMember c = new TestMember(3)) {
        connect(a, c);
        connect(b, c);
        port = c.url.getPort();
      }
      await(() -> a.transport.activeSince(3) == 0, "a sees that c is gone");
      await(() -> a.gone.contains(3L) && b.gone.contains(3L), "both know that its process ended");
      assertFalse(a.gone.contains(2L));
      int before = a.unreachable.get();
      a.transport.send(List.of(heartbeat(1, 3), heartbeat(1, 2)));
      assertEquals(heartbeat(1, 2), b.next());
      await(() -> a.unreachable.get() > before, "a is told that c is unreachable");
      try (TestMember again = new TestMember(3, port)) {
        again.knows(a);
        connected(a, again);
        a.transport.send(List.of(heartbeat(1, 3)));
        assertEquals(heartbeat(1, 3), again.next());
      }
    }
  }

  @Test
  void entriesOfManyMegabytesArrive() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      Message big = new Message.Append(1, 2, 3, 3, 0, entries(3, 0, 4, 6 << 20), 0);
      a.transport.send(List.of(big, new Message.Append(1, 2, 3, 3, 4, entries(3, 4, 1, 1), 4)));
      assertEquals(big, b.next());
      assertEquals(4, ((Message.Append) b.next()).prevIndex());
    }
  }

  @Test
  void aSnapshotArrivesWholeWithTheMetadataOfItsContents() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      a.snapshotBytes = 20_000_003;
      a.transport.send(List.of(new Message.InstallSnapshot(1, 2, 6, Snapshot.EMPTY)));
      assertEquals(true, a.snapshotsSent.poll(20, TimeUnit.SECONDS));
      assertEquals(
          "77 20000003 " + new TestMember.TestSnapshot(20_000_003, -1).digest(),
          b.snapshotsReceived.poll());
      assertEquals(
          new Message.InstallSnapshot(1, 2, 6, TestMember.TestSnapshot.METADATA), b.next());
    }
  }

  @Test
  void aMemberOfEtcdJGetsThePackedSnapshotWhoseLengthIsNotAnnounced() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      a.packedBytes = 3_000_001;
      a.transport.send(List.of(new Message.InstallSnapshot(1, 2, 6, Snapshot.EMPTY)));
      assertEquals(true, a.snapshotsSent.poll(20, TimeUnit.SECONDS));
      assertEquals(
          "77 3000001 " + new TestMember.TestSnapshot(3_000_001, -1).digest(),
          b.snapshotsReceived.poll());
    }
  }

  @Test
  void aSnapshotThatCannotBeStoredOrIsCutShortIsReportedAndNotStepped() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      b.failToStore = true;
      a.transport.send(List.of(new Message.InstallSnapshot(1, 2, 6, Snapshot.EMPTY)));
      assertEquals(false, a.snapshotsSent.poll(20, TimeUnit.SECONDS));
      b.failToStore = false;
      a.announcedBytes = a.snapshotBytes + 1;
      a.transport.send(List.of(new Message.InstallSnapshot(1, 2, 6, Snapshot.EMPTY)));
      assertEquals(false, a.snapshotsSent.poll(20, TimeUnit.SECONDS));
      assertTrue(b.snapshotsReceived.isEmpty());
      assertTrue(b.inbox.isEmpty());
    }
  }

  /// A member that stops closes its transport, and then its store.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedSnapshotHasAStackTraceUnlessTheMemberStops(boolean stops) throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(SnapshotSender.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(log);
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(0x57)) {
      connect(a, b);
      a.storeRead = new CompletableFuture<>();
      a.transport.send(List.of(new Message.InstallSnapshot(1, b.id, 6, Snapshot.EMPTY)));
      if (stops) {
        a.transport.close();
      }
      a.storeRead.completeExceptionally(new IllegalStateException("backend is closed"));
      assertEquals(false, a.snapshotsSent.poll(20, TimeUnit.SECONDS));
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    // Tests that run at the same time may log the snapshots of other members.
    assertEquals(
        List.of(stops),
        List.copyOf(log.list).stream()
            .filter(line -> line.getKeyValuePairs().getFirst().value.equals("57"))
            .map(line -> line.getThrowableProxy() == null)
            .toList());
  }

  @Test
  void aRemovedMemberIsToldByStreamAndByPost() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      b.removed.add(1L);
      a.knows(b);
      await(() -> a.removedCalls.get() > 0, "410 on a stream");
      int before = a.removedCalls.get();
      a.transport.removePeer(2);
      a.transport.addRemote(2, List.of(b.url.toString()));
      a.transport.send(List.of(heartbeat(1, 2)));
      await(() -> a.removedCalls.get() > before, "403 on a post");
    }
  }

  @Test
  void aMessageToAReplacedPeerDoesNotRemoveItsSender() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember replacement = new TestMember(3)) {
      a.transport.addRemote(2, List.of(replacement.url.toString()));
      a.transport.send(List.of(heartbeat(1, 2)));
      await(() -> a.unreachable.get() > 0 || a.removedCalls.get() > 0, "403 on a post");
      assertEquals(0, a.removedCalls.get());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStrangerAtAPeersAddressRemovesNobody(boolean namesACluster) throws Exception {
    AtomicInteger streams = new AtomicInteger();
    HttpServer stranger =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    stranger.createContext(
        "/",
        exchange -> {
          if (namesACluster) {
            exchange.getResponseHeaders().set(PeerIdentity.CLUSTER_ID, "5742a9e2");
          }
          boolean isStream = exchange.getRequestURI().getPath().startsWith("/raft/stream/");
          streams.addAndGet(isStream ? 1 : 0);
          exchange.sendResponseHeaders(isStream ? 410 : 403, -1);
          exchange.close();
        });
    stranger.start();
    try (TestMember a = new TestMember(1)) {
      a.transport.addPeer(2, List.of("http://127.0.0.1:" + stranger.getAddress().getPort()));
      a.transport.send(List.of(heartbeat(1, 2)));
      // Each of the two streams is dialled again only after its response was handled.
      await(
          () -> a.removedCalls.get() > 0 || (a.unreachable.get() > 0 && streams.get() > 2),
          "403 on a post, and 410 on a stream");
      assertEquals(0, a.removedCalls.get());
    } finally {
      stranger.stop(0);
    }
  }

  @Test
  void aPeerThatStartsIsAskedAgainOnTheSameConnections() throws Exception {
    List<Integer> ports = new CopyOnWriteArrayList<>();
    HttpServer starting =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    starting.createContext(
        "/raft/stream/",
        exchange -> {
          ports.add(exchange.getRemoteAddress().getPort());
          exchange
              .getResponseHeaders()
              .set(PeerIdentity.CLUSTER_ID, Long.toHexString(TestMember.CLUSTER));
          exchange.sendResponseHeaders(404, 1);
          exchange.getResponseBody().write('\n');
          exchange.close();
        });
    starting.start();
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      a.transport.addPeer(2, List.of("http://127.0.0.1:" + starting.getAddress().getPort()));
      await(() -> ports.size() >= 6, "three attempts at each stream");
      assertEquals(StreamKind.values().length, Set.copyOf(ports.stream().limit(6).toList()).size());
      await(() -> Set.copyOf(ports).size() > StreamKind.values().length, "a stream dials again");

      a.knows(b);
      await(() -> b.transport.find(1) != null, "the streams move to the new URL, and get 404");
      b.knows(a);
      await(() -> a.transport.activeSince(2) != 0, "a stream opens");
      b.transport.send(List.of(heartbeat(2, 1)));
      assertEquals(heartbeat(2, 1), a.next());
    } finally {
      starting.stop(0);
    }
  }

  @Test
  void aPeerThatIsRemovedHereIsNoLongerTalkedTo() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      connect(a, b);
      a.transport.removePeer(2);
      a.transport.send(List.of(heartbeat(1, 2)));
      await(() -> a.transport.activeSince(2) == 0, "no stream is left");
      await(() -> b.unreachable.get() > 0, "b notices");
      assertTrue(b.inbox.isEmpty());
    }
  }

  @Test
  void theNextUrlIsTriedWhenOneDoesNotWork() throws Exception {
    try (TestMember a = new TestMember(1);
        TestMember b = new TestMember(2)) {
      b.knows(a);
      a.transport.addPeer(2, List.of("http://127.0.0.1:1", b.url.toString()));
      connected(a, b);
    }
  }

  static void connect(TestMember a, TestMember b) throws InterruptedException {
    a.knows(b);
    b.knows(a);
    connected(a, b);
  }

  /// Waits until each has both streams of the other open for writing.
  static void connected(TestMember a, TestMember b) throws InterruptedException {
    await(() -> streaming(a, b) && streaming(b, a), "streams between members");
  }

  private static boolean streaming(TestMember from, TestMember to) {
    RemotePeer peer = from.transport.find(to.id);
    return peer != null && peer.streamsOpen() == 2 && from.transport.activeSince(to.id) != 0;
  }

  static void await(BooleanSupplier condition, String what) throws InterruptedException {
    for (int i = 0; i < 2000; i++) {
      if (condition.getAsBoolean()) {
        return;
      }
      Thread.sleep(10);
    }
    throw new AssertionError("did not come to be within 20 s: " + what);
  }

  private static Message.AppendResponse response(long index) {
    return new Message.AppendResponse(1, 2, 3, index, false, 0, 0);
  }

  private static Message.Heartbeat heartbeat(long from, long to) {
    return new Message.Heartbeat(from, to, 3, 1, Bytes.EMPTY);
  }

  static List<Entry> entries(long term, long after, int count, int bytes) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      byte[] data = new byte[bytes];
      data[0] = (byte) i;
      entries.add(new Entry(term, after + i, EntryType.NORMAL, Bytes.wrap(data)));
    }
    return entries;
  }
}

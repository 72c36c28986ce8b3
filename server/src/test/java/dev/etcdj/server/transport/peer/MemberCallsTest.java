package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Reply;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.membership.Member;
import dev.etcdj.testkit.BlackHole;
import dev.etcdj.testkit.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a call reaches a member if any of its URLs works, whatever is wrong with the others.
///
/// Method: real peer ports. Member 2 responds with the bytes of the request.
class MemberCallsTest {
  private static final String PATH = "/members/echo";
  private static final long PATIENT_NANOS = TimeUnit.SECONDS.toNanos(30);

  @AutoClose private final TestMember caller = new TestMember(1);
  @AutoClose private final TestMember callee = new TestMember(2);
  private final AtomicInteger requests = new AtomicInteger();

  MemberCallsTest() {
    callee.server.answer(
        PATH,
        (body, answer) -> {
          requests.incrementAndGet();
          answer.done(200, body);
        });
  }

  private CompletableFuture<Reply> query(String firstUrl, long timeoutNanos) {
    Member to = new Member(2, "two", List.of(firstUrl, callee.url.toString()), List.of(), false);
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    new MemberCalls(caller.membership(), new HttpPeerCalls(caller.transport.client()))
        .query(to, PATH, List.of(7L), timeoutNanos, reply::complete);
    return reply;
  }

  /// Released members expect these bytes.
  private void assertServed(CompletableFuture<Reply> reply) {
    assertEquals(
        "000000000c1057e7" + "0000000000000002" + "0000000000000007",
        HexFormat.of().formatHex(assertInstanceOf(Served.class, reply.join()).body().array()));
  }

  @Test
  void theFirstUrlRefusesConnections() throws Exception {
    assertServed(query("http://127.0.0.1:" + FreePorts.next(), PATIENT_NANOS));
  }

  @Test
  void theFirstUrlDropsPackets() throws Exception {
    try (BlackHole dead = new BlackHole("127.0.0.1", 0)) {
      assertServed(query(dead.url(), PATIENT_NANOS));
      assertEquals(1, requests.get());
    }
  }

  @Test
  void theFirstUrlClosesTheConnection() throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      var reply = query("http://127.0.0.1:" + proxy.getLocalPort(), PATIENT_NANOS);
      proxy.accept().close();
      assertServed(reply);
    }
  }

  @Test
  void aUrlThatAcceptsAndNeverRespondsMovesToTheEnd() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"))) {
      String url = "http://127.0.0.1:" + silent.getLocalPort();
      // On a busy machine, a call can time out before it has connected.
      Reply reply = new MemberCalls.Failed(0);
      for (int call = 0; call < 50 && !(reply instanceof Served); call++) {
        reply = query(url, TimeUnit.MILLISECONDS.toNanos(200 + 50L * call)).join();
      }
      assertInstanceOf(Served.class, reply);
    }
  }

  @Test
  @Timeout(60)
  void theUrlOfTheRaftStreamsIsPreferredToOneOfAnotherMember() throws Exception {
    try (TestMember other = new TestMember(3)) {
      String wrong = other.url.toString();
      callee.knows(caller);
      caller.transport.addPeer(2, List.of(wrong, callee.url.toString()));
      while (caller.transport.activeSince(2) == 0) {
        Thread.sleep(10);
      }
      assertServed(query(wrong, PATIENT_NANOS));
    }
  }
}

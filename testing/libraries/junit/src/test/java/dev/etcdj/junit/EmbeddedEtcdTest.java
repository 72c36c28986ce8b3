package dev.etcdj.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import dev.etcdj.junit.EmbeddedEtcd.Scope;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/// Guarantee: tests get what they ask for by parameters, and share a cluster with the tests they
/// are said to share it with and nobody else.
class EmbeddedEtcdTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private static long count(Client client) {
    return client.kv().get(KEY).join().count();
  }

  private static void put(Client client) {
    client.kv().put(KEY, KEY).join();
  }

  @Nested
  @EmbeddedEtcd
  class OfAClass {
    private static final Set<String> SEEN = new HashSet<>();

    @BeforeAll
    static void begins(Client client, @Endpoint String endpoint) {
      put(client);
      SEEN.add(endpoint);
    }

    @Test
    void allTestsShareIt(Client client, @Endpoint String endpoint) {
      assertEquals(1, count(client));
      SEEN.add(endpoint);
    }

    @Test
    void everyParameterIsOfTheSameMember(
        EtcdServer server, EtcdCluster cluster, @Endpoint List<String> endpoints) {
      assertSame(server, cluster.member(0));
      assertEquals(List.of(server.endpoint()), endpoints);
      SEEN.add(server.endpoint());
    }

    @Test
    @EmbeddedEtcd
    void aTestCanHaveItsOwn(Client client, @Endpoint String endpoint) {
      assertEquals(0, count(client));
      assertEquals(Set.of(), intersection(Set.of(endpoint), SEEN));
    }

    @Nested
    class AndOfClassesInIt {
      @Test
      void shareIt(Client client) {
        assertEquals(1, count(client));
      }
    }

    @AfterAll
    static void itWasOne() {
      assertEquals(1, SEEN.size());
    }
  }

  private static Set<String> intersection(Set<String> some, Set<String> others) {
    Set<String> both = new HashSet<>(some);
    both.retainAll(others);
    return both;
  }

  @Nested
  @EmbeddedEtcd(scope = Scope.METHOD)
  class OfEachMethod {
    private final Client client;

    OfEachMethod(Client client) {
      this.client = client;
    }

    @BeforeEach
    void isEmpty(Client same) {
      assertSame(client, same);
      assertEquals(0, count(client));
      put(client);
    }

    @Test
    void one() {
      assertEquals(1, count(client));
    }

    @Test
    void another() {
      assertEquals(1, count(client));
    }
  }

  @Test
  @EmbeddedEtcd
  void leasesExpireWhenTheClockIsMoved(Client client, MovableClock clock) {
    long lease = client.lease().grant(3_600).join().id();
    client.kv().put(PutRequest.of(KEY, KEY).withLease(lease)).join();
    clock.advance(Duration.ofMinutes(50));
    assertEquals(1, count(client));
    clock.advance(Duration.ofMinutes(10));
    assertEquals(0, count(client));
  }

  @Test
  @EmbeddedEtcd(members = 3)
  void aClientGoesOnWhenAMemberEnds(Client client, EtcdCluster cluster) {
    put(client);
    int leader = cluster.leader();
    cluster.stop(leader);
    assertEquals(1, count(client));
    assertNotEquals(leader, cluster.leader());
  }
}

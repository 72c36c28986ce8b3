package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingAuth;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a client with a password works on when its token ends, in every kind of call.
/// Method: setting a password again ends the user's tokens at once; logins are counted.
class TokenRenewalTest extends ServerUnderTest {
  private static final ByteString KEY = copyFromUtf8("k");

  private final AtomicInteger logins = new AtomicInteger();
  private Client root;
  private Client user;

  @BeforeEach
  void enable() throws InterruptedException {
    root = Client.open(config.withUser("root", "secret"));
    BlockingAuth auth = root.blocking().auth();
    auth.addRole("root");
    auth.addUser("root", "secret");
    auth.grantRole("root", "root");
    auth.enable();
    // From here on the same client needs a token.
    auth.addUser("app", "secret");
    auth.grantRole("app", "root");
    user =
        Client.open(
            config
                .withUser("app", "secret")
                .withObserver(
                    method -> {
                      if (method.endsWith("/Authenticate")) {
                        logins.incrementAndGet();
                      }
                      return _ -> {};
                    }));
  }

  @AfterEach
  void close() {
    root.close();
    user.close();
  }

  private void endToken() throws InterruptedException {
    root.blocking().auth().changePassword("app", "secret");
  }

  @Test
  void concurrentWritesShareOneLoginAndAreAppliedOnce() throws Exception {
    for (int round = 1; round <= 2; round++) {
      List<CompletableFuture<PutResponse>> puts = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        puts.add(user.kv().put(KEY, KEY));
      }
      puts.forEach(CompletableFuture::join);
      assertEquals(round, logins.get());
      endToken();
    }
    assertEquals(20, user.blocking().kv().get(KEY).kvs().getFirst().version());
  }

  @Test
  void aWatchStartsWithAnExpiredToken() throws Exception {
    root.blocking().kv().put(KEY, KEY);
    outliveToken(() -> user.blocking().kv().get(KEY));
    int before = logins.get();
    events(user.watch().start(WatchRequest.of(KeyRange.all()).from(1)), 1);
    assertTrue(logins.get() > before);
  }

  @Test
  void aWatchResumesWithANewToken() throws Exception {
    Watcher watcher = user.watch().start(WatchRequest.of(KeyRange.all()).from(1));
    root.blocking().kv().put(KEY, KEY);
    assertEquals(1, events(watcher, 1).getFirst().kv().version());
    endToken();
    restart();
    root.blocking().kv().get(KEY);
    root.blocking().kv().put(KEY, KEY);
    assertEquals(2, events(watcher, 1).getFirst().kv().version());
    assertTrue(logins.get() > 1);
  }

  @Test
  void keepAlivesAndMaintenanceGoOn() throws Exception {
    long id = user.blocking().lease().grant(600).id();
    user.blocking().kv().put(PutRequest.of(KEY, KEY).withLease(id));
    Semaphore renewals = new Semaphore(0);
    KeepAlive alive = user.lease().keepAlive(id, _ -> renewals.release());
    renewals.acquire();
    endToken();
    user.lease().keepAlive(id, _ -> {}); // renews at once, on the stream with the old token
    renewals.acquire();
    assertFalse(alive.ended().isDone());
    endToken();
    assertEquals(600, user.blocking().lease().keepAliveOnce(id).ttlSeconds());
    endToken();
    user.blocking().maintenance().hashKv(endpoint, 0);
    endToken();
    ByteString.Output backup = ByteString.newOutput();
    user.blocking().maintenance().snapshot(backup);
    assertTrue(backup.size() > 0);
  }

  @Test
  void whatNoTokenCuresIsReported() throws Exception {
    root.blocking().auth().revokeRole("app", "root");
    WatchRequest all = WatchRequest.of(KeyRange.all());
    assertInstanceOf(WatchResponse.Refused.class, user.watch().start(all).take());
    root.blocking().auth().changePassword("app", "another");
    EtcdException error =
        assertThrowsExactly(EtcdException.class, () -> user.blocking().kv().put(KEY, KEY));
    assertEquals(RpcError.AUTH_FAILED.text(), error.text());
    assertInstanceOf(WatchResponse.Failed.class, user.watch().start(all).take());
    assertFalse(config.withUser("app", "secret").toString().contains("secret"));
  }
}

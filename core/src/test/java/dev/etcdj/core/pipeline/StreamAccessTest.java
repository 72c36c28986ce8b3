package dev.etcdj.core.pipeline;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.MessageLite;
import com.google.protobuf.TextFormat;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: an open stream gets nothing that is written after its permission was withdrawn, and
/// nothing else ends it (WATCH-15 states what etcd does).
///
/// Method: the event loop runs only when the test reads a stream. So a change and the writes after
/// it are all applied before the stream looks at either.
class StreamAccessTest {
  private static final String DENIED =
      "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

  private final NodeFixture fixture = new NodeFixture();
  private final NodeServices services =
      fixture.nodeServices(
          fixture.watches, new AdmitAll(), fixture.authenticator, RequestObserver.NONE);

  /// A stream, its client and its event loop.
  private final class Stream<Q extends MessageLite>
      implements StreamTransport, CallOrigin, CallExecutor {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> received = new ArrayList<>();
    private final Caller caller;
    private final StreamLifecycle<Q> call;
    private boolean reads = true;

    Stream(StreamOperation<Q> operation, Caller caller) {
      this.caller = caller;
      call = new StreamLifecycle<>(services.pipeline(), operation, this, this);
      var _ = call.admit();
      call.start();
    }

    List<String> read() {
      for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
        task.run();
      }
      List<String> taken = List.copyOf(received);
      received.clear();
      return taken;
    }

    @Override
    public void send(WireMessage message) {
      var response = assertDoesNotThrow(() -> WatchResponse.parseFrom(message.toByteArray()));
      if (response.getCanceled()) {
        received.add(response.getWatchId() + ": " + response.getCancelReason());
      }
      response.getEventsList().forEach(it -> received.add(it.getKv().getKey().toStringUtf8()));
    }

    @Override
    public void sendStatus(@Nullable EtcdException error) {
      received.add(error == null ? "OK" : error.text());
    }

    @Override
    public void request(int count) {}

    @Override
    public boolean isReady() {
      return reads;
    }

    @Override
    public Caller caller() {
      return caller;
    }

    @Override
    public boolean requiresLeader() {
      return false;
    }

    @Override
    public byte @Nullable [] clientApiVersion() {
      return null;
    }

    @Override
    public Object connection() {
      return this;
    }

    @Override
    public CallExecutor loop() {
      return this;
    }

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public void enqueue(Runnable task) {
      tasks.add(task);
    }

    @Override
    public void enqueueBackground(Runnable task) {
      tasks.add(task);
    }
  }

  private Stream<WatchRequest> watch(Caller caller, String... keys) {
    Stream<WatchRequest> stream = new Stream<>(services.watch(), caller);
    for (String key : keys) {
      var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
      stream.call.onRequest(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    assertEquals(List.of(), stream.read());
    return stream;
  }

  private Caller loggedIn(String user) {
    return new Caller(fixture.logIn(user), null, null);
  }

  /// Applies requests in protobuf's text format as the user `root`.
  private void apply(String... requests) {
    for (String text : requests) {
      String header =
          "header { username: 'root' auth_revision: %d } "
              .formatted(fixture.now("root").revision());
      fixture.commit(
          assertDoesNotThrow(() -> TextFormat.parse(header + text, InternalRaftRequest.class)));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "auth_user_delete { name: 'alice' }",
        "auth_user_revoke_role { name: 'alice' role: 'r' }",
        "auth_role_delete { role: 'r' }",
        "auth_role_revoke_permission { role: 'r' key: 'a' }",
        "auth_role_grant_permission { name: 'r' perm { key: 'a' permType: WRITE } }"
      })
  void aWithdrawalEndsTheWatchesOfThatUserOnly(String withdrawal) {
    fixture.enableAuth();
    var byToken = watch(loggedIn("alice"), "a");
    var byCertificate = watch(new Caller(null, "alice", null), "a");
    var other = watch(loggedIn("root"), "a");
    apply(withdrawal, "put { key: 'a' }");
    assertEquals(List.of("0: " + DENIED), byToken.read());
    assertEquals(List.of("0: " + DENIED), byCertificate.read());
    assertEquals(List.of("a"), other.read());
  }

  @Test
  void aQuietWatcherIsToldAndTheOthersOfItsStreamGoOn() {
    fixture.enableAuth();
    apply("auth_role_grant_permission { name: 'r' perm { key: 'z' } }");
    var stream = watch(loggedIn("alice"), "z", "a");
    apply("auth_role_revoke_permission { role: 'r' key: 'a' }");
    assertEquals(List.of("1: " + DENIED), stream.read());
    apply("put { key: 'a' }", "put { key: 'z' }");
    assertEquals(List.of("z"), stream.read());
  }

  @Test
  void aNewUserOfTheSameNameDoesNotInheritAWatch() {
    fixture.enableAuth();
    var stream = watch(loggedIn("alice"), "a");
    apply(
        "auth_user_delete { name: 'alice' }",
        "auth_user_add { name: 'alice' hashedPassword: 'JA==' }",
        "auth_user_grant_role { user: 'alice' role: 'r' }",
        "put { key: 'a' }");
    assertEquals(List.of("0: " + DENIED), stream.read());
  }

  @Test
  void enablingUsersEndsOnlyTheWatchesThatWouldBeRefused() {
    var anonymous = watch(Caller.ANONYMOUS, "a");
    var certified = watch(new Caller(null, "alice", null), "a");
    fixture.enableAuth();
    apply("put { key: 'a' }");
    assertEquals(List.of("0: " + DENIED), anonymous.read());
    assertEquals(List.of("a"), certified.read());
  }

  @Test
  void aWatchOutlivesItsTokenAndChangesThatLeaveItsPermission() {
    fixture.enableAuth();
    var stream = watch(loggedIn("alice"), "a");
    fixture.machine.nanos.addAndGet(1_000 * Machine.SECOND);
    apply(
        "auth_user_change_password { name: 'alice' hashedPassword: 'JA==' }",
        "auth_role_revoke_permission { role: 'r' key: 'b' range_end: 'd' }",
        "put { key: 'a' }");
    assertEquals(List.of("a"), stream.read());
  }

  @Test
  void aChangeOfAnotherUserDoesNotWakeTheStream() {
    fixture.enableAuth();
    var stream = watch(loggedIn("root"), "a");
    apply("auth_user_delete { name: 'alice' }", "auth_role_delete { role: 'r' }");
    assertEquals(List.of(), List.copyOf(stream.tasks));
  }

  @Test
  void aRangeStreamThatIsNotReadEndsWithItsPermission() {
    fixture.enableAuth();
    var operation =
        new KvOperations.RangeStream(
            fixture.machine.state, fixture.headers, fixture.machine.reads, 1 << 20);
    Stream<RangeRequest> stream = new Stream<>(operation, loggedIn("alice"));
    stream.reads = false;
    stream.call.onRequest(
        RangeRequest.newBuilder().setKey(copyFromUtf8("a")).setSerializable(true).build());
    stream.call.onHalfClose();
    apply("auth_role_revoke_permission { role: 'r' key: 'b' range_end: 'd' }");
    assertEquals(List.of(), stream.read());
    apply("auth_user_revoke_role { name: 'alice' role: 'r' }");
    assertEquals(List.of("etcdserver: permission denied"), stream.read());
  }
}

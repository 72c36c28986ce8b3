package dev.etcdj.core.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import dev.etcdj.core.lease.LeaseOutcome;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission.Read;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.mvcc.watch.WatchSpec;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Guarantee: ten times as many watchers, leases, users, versions of a key or keys of a lease take
/// about ten times the work and the memory, in each phase of their life.
///
/// Method: the real state machine on the test's thread, with n and with 10 n of each. The test
/// compares the bytes that each phase allocates, which bound its memory and show each repeated
/// copy. It also prints each phase's CPU time, but does not judge it. `-Dgrowth.n=` sets n.
class GrowthTest {
  private static final int N = Integer.getInteger("growth.n", 500);

  /// n log n gives 13.7 from 500 to 5,000, and n² gives 100.
  private static final double MAX_RATIO = 16;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final Logger log = (Logger) LoggerFactory.getLogger("dev.etcdj");
  private final Level level = log.getLevel();

  /// The log line of an auth change costs more than the change, and would hide its growth.
  @BeforeEach
  void muteTheLog() {
    log.setLevel(Level.WARN);
  }

  @AfterEach
  void restoreTheLog() {
    log.setLevel(level);
  }

  private record Cost(long bytes, long cpuNanos) {}

  /// One member, and what each phase has cost on it.
  private static final class Run extends NodeFixture {
    final Map<String, Cost> costs = new LinkedHashMap<>();
    String user = "";

    void measure(String phase, Runnable work) {
      long bytes = THREADS.getCurrentThreadAllocatedBytes();
      long nanos = THREADS.getCurrentThreadCpuTime();
      work.run();
      costs.put(
          phase,
          new Cost(
              THREADS.getCurrentThreadAllocatedBytes() - bytes,
              THREADS.getCurrentThreadCpuTime() - nanos));
    }

    void measure(String phase, int count, IntConsumer step) {
      measure(phase, () -> IntStream.rangeClosed(1, count).forEach(step));
    }

    void apply(InternalRaftRequest.Builder request) {
      if (!user.isEmpty()) {
        AuthInfo principal = now(user);
        request.setHeader(
            RequestHeader.newBuilder().setUsername(user).setAuthRevision(principal.revision()));
      }
      commit(request.build());
    }

    void put(ByteString key, long lease) {
      apply(entry().setPut(PutRequest.newBuilder().setKey(key).setLease(lease)));
    }

    void grant(long id) {
      apply(entry().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60)));
    }

    void revoke(long id) {
      apply(entry().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)));
    }

    void addRole(String name) {
      apply(entry().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
    }

    void permit(String role, ByteString key) {
      var grant = AuthRoleGrantPermissionRequest.newBuilder().setName(role);
      apply(entry().setAuthRoleGrantPermission(grant.setPerm(Permission.newBuilder().setKey(key))));
    }

    void addUser(String name, String role) {
      var options = UserAddOptions.newBuilder().setNoPassword(true);
      apply(
          entry()
              .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(name).setOptions(options)));
      apply(
          entry()
              .setAuthUserGrantRole(
                  AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role)));
    }

    AuthState auth() {
      return machine.state.auth().current();
    }

    void mayRead(String name, ByteString key) {
      var needed = new Read(key, ByteString.EMPTY);
      assertNull(auth().refusal(now(name), needed, machine.leases));
    }

    void flush() {
      var _ = machine.backend.commit();
      while (machine.backend.doWork()) {}
    }

    /// Opens a second state machine on what this one has stored.
    Machine restart() {
      flush();
      Machine[] next = new Machine[1];
      measure(
          "restart",
          () ->
              next[0] =
                  new Machine(
                      machine.backend, new ScriptedRaft(), (_, _) -> {}, -1, () -> {}, () -> {}));
      return next[0];
    }
  }

  private static InternalRaftRequest.Builder entry() {
    return InternalRaftRequest.newBuilder();
  }

  /// The keys lie in the range that the fixture's user `alice` may write.
  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("b/" + (1_000_000 + number));
  }

  private static void assertLinear(String subject, BiConsumer<Run, Integer> life) {
    // The first run loads the classes.
    life.accept(new Run(), N);
    Run small = new Run();
    life.accept(small, N);
    Run large = new Run();
    life.accept(large, 10 * N);
    StringBuilder table = new StringBuilder();
    boolean linear = true;
    for (String phase : small.costs.keySet()) {
      Cost few = small.costs.get(phase);
      Cost many = large.costs.get(phase);
      double ratio = (double) many.bytes() / few.bytes();
      linear &= ratio <= MAX_RATIO;
      table.append(
          "%s, %s: %d to %d KiB (%.1f times), %.1f to %.1f ms%n"
              .formatted(
                  subject,
                  phase,
                  few.bytes() >> 10,
                  many.bytes() >> 10,
                  ratio,
                  few.cpuNanos() / 1e6,
                  many.cpuNanos() / 1e6));
    }
    System.out.print(table);
    assertTrue(linear, table::toString);
  }

  private static int drain(WatchStream stream) {
    int events = 0;
    for (WatchMessage message = stream.poll(); message != null; message = stream.poll()) {
      events += message.eventCount();
    }
    return events;
  }

  @Test
  void watchers() {
    assertLinear(
        "watchers",
        (run, n) -> {
          WatchStream stream = run.watches.openStream(() -> {});
          run.measure(
              "create",
              n,
              i -> {
                ByteString end = i % 2 == 0 ? key(i + 1) : ByteString.EMPTY;
                stream.create(new WatchSpec(key(i), end, 0, i, false, true, false, false, false));
                drain(stream);
              });
          run.measure(
              "notify",
              n,
              i -> {
                run.put(key(i), 0);
                assertEquals(1, drain(stream));
              });
          run.measure(
              "cancel",
              n,
              i -> {
                stream.cancel(i);
                drain(stream);
              });
          assertEquals(0, stream.watcherCount());
        });
  }

  @Test
  void leases() {
    assertLinear(
        "leases",
        (run, n) -> {
          run.measure("grant", n, run::grant);
          run.measure(
              "renew",
              n,
              id -> run.renewals.keepAlive(id, it -> assertTrue(it instanceof LeaseOutcome.Found)));
          assertEquals((long) n, run.renewals.renewedTotal());
          run.measure("list", () -> assertEquals(n, run.renewals.ids().size()));
          assertEquals(n, run.restart().leases.count());
          run.measure("revoke", n, run::revoke);
          assertEquals(0, run.machine.leases.count());
        });
  }

  @Test
  void keysOfALease() { // LEASE-32, AUTH-70
    assertLinear(
        "keys of a lease",
        (run, n) -> {
          run.grant(1);
          run.enableAuth();
          run.user = "alice";
          run.measure("attach", n, i -> run.put(key(i), 1));
          run.measure("list", () -> assertEquals(n, run.machine.leases.keys(1).size()));
          assertEquals(n, run.restart().leases.keys(1).size());
          run.measure("revoke", () -> run.revoke(1));
          assertEquals(0, run.machine.kv.keyCount());
        });
  }

  @Test
  void versionsOfAKey() {
    assertLinear(
        "versions of a key",
        (run, n) -> {
          run.measure("put", n, _ -> run.put(key(0), 0));
          RangeQuery query = RangeQuery.of(key(0), ByteString.EMPTY);
          run.measure(
              "read",
              n,
              i -> assertEquals(1, run.machine.kv.range(query.withRevision(i + 1)).count()));
          assertEquals(n + 1, run.restart().kv.revision());
          run.measure(
              "compact",
              () -> {
                run.apply(entry().setCompaction(CompactionRequest.newBuilder().setRevision(n)));
                while (!run.machine.kv.compactionIdle().isDone()) {
                  run.machine.advance(Machine.SECOND);
                  run.machine.kv.doWork();
                  run.machine.run();
                  run.flush();
                }
              });
          assertEquals((long) n, run.machine.kv.compactedRevision());
        });
  }

  @Test
  void usersWithARoleEach() { // AUTH-21
    assertLinear(
        "users",
        (run, n) -> {
          run.enableAuth();
          run.user = AuthState.ROOT;
          run.measure(
              "add",
              n,
              i -> {
                run.addRole("r" + i);
                run.permit("r" + i, key(i));
                run.addUser("u" + i, "r" + i);
              });
          run.measure("authorize", n, i -> run.mayRead("u" + i, key(i)));
          assertEquals(run.auth().size(), run.restart().state.auth().current().size());
          run.measure(
              "delete",
              n,
              i -> {
                run.apply(
                    entry().setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole("r" + i)));
                assertFalse(run.auth().hasRole("u" + i, "r" + i));
                run.apply(
                    entry().setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName("u" + i)));
              });
          assertEquals(2, run.auth().users().size());
        });
  }

  @Test
  void usersWhoShareARole() { // AUTH-31
    assertLinear(
        "users of one role",
        (run, n) -> {
          run.enableAuth();
          run.user = AuthState.ROOT;
          run.addRole("shared");
          IntStream.range(0, n / 10).forEach(i -> run.permit("shared", key(i)));
          IntStream.rangeClosed(1, n).forEach(i -> run.addUser("u" + i, "shared"));
          run.measure("authorize", n, i -> run.mayRead("u" + i, key(0)));
        });
  }
}

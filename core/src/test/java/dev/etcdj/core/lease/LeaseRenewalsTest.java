package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.state.LeaseRecord;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.leasepb.LeaseInternalRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees how keepalives and time-to-live queries find a leader. Source: LEASE-40..66,
/// LEASE-90..92.
class LeaseRenewalsTest {
  private static final long MINUTE = 60 * Machine.SECOND;

  private final Machine machine = new Machine().bootstrap();
  private final List<String> outcomes = new ArrayList<>();
  private final List<String> posts = new ArrayList<>();
  private PeerCalls forwarder = (_, _, _, _, answer) -> answer.done(0, new byte[0]);
  private final LeadershipCheck leadership = new LeadershipCheck(machine.raft, machine.reads);
  private final LeaseRenewals renewals = renewals(true);
  private final Map<String, PeerCalls.Handler> routes = new HashMap<>();
  private final List<Post> open = new ArrayList<>();
  private byte[] lastBody = new byte[0];

  /// A request that the leader has not responded to.
  private record Post(byte[] body, PeerCalls.ResponseCallback answer) {}

  @BeforeEach
  void addRoutes() {
    new LeaseRoutes(local(true)).addTo(routes::put);
  }

  private LocalLeader local(boolean fast) {
    var committed = new CommittedWait(machine.raft, machine.appliedWaits, machine.timers);
    return new LocalLeader(machine.lessor, leadership, committed, fast);
  }

  private LeaseRenewals renewals(boolean fast) {
    return new LeaseRenewals(
        new LeaseRenewals.Limits(7 * Machine.SECOND, Machine.SECOND),
        local(fast),
        machine.raft,
        machine.membership,
        (urls, path, body, nanos, answer) -> {
          posts.add(String.join(",", urls) + path);
          forwarder.post(urls, path, body, nanos, answer);
        },
        machine.timers);
  }

  /// Lets time pass in small steps.
  private void passMillis(int millis) {
    for (int i = 0; i < millis; i++) {
      machine.advance(Machine.SECOND / 1_000);
    }
  }

  private static byte[] batchResponse(byte[] request, Function<Long, Long> code) {
    return LeaseMessages.encodeBatch(
        LeaseMessages.decodeBatch(request).stream().map(code).toList());
  }

  private void leaderRenewsAll() {
    forwarder = (_, _, body, _, answer) -> answer.done(200, batchResponse(body, _ -> 30L));
  }

  private void followSilentLeader() {
    addLeaderTwo();
    follow(2);
    forwarder = (_, _, body, _, answer) -> open.add(new Post(body, answer));
  }

  private void followLeaderWithoutBatches() {
    followSilentLeader();
    forwarder =
        (_, path, body, _, answer) -> {
          if (path.equals(LeaseRoutes.KEEP_ALIVE)) {
            open.add(new Post(body, answer));
          } else {
            answer.done(404, new byte[0]);
          }
        };
  }

  private void serve(String path, byte[] body) {
    routes
        .get(path)
        .serve(
            body,
            (status, response) -> {
              outcomes.add("" + status);
              lastBody = response;
            });
  }

  private List<Long> serveBatch(String path, Long... ids) {
    serve(path, LeaseMessages.encodeBatch(List.of(ids)));
    return LeaseMessages.decodeBatch(lastBody);
  }

  private void lead() {
    machine.raft.lead(2);
    machine.lessor.leadershipChanged(machine.raft.view());
    var _ = machine.raft.commitEmpty();
    machine.run();
  }

  private void follow(long leader) {
    machine.raft.follow(leader, 3);
    machine.lessor.leadershipChanged(machine.raft.view());
  }

  private void grant(long id, long ttl) {
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER,
            LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build(),
            _ -> {});
    machine.run();
  }

  private void keepAlive(long id) {
    keepAlive(renewals, id);
  }

  private void keepAlive(LeaseRenewals asked, long id) {
    asked.keepAlive(
        id,
        outcome ->
            outcomes.add(
                switch (outcome) {
                  case LeaseOutcome.Found(Renewal renewal) -> "ttl " + renewal.ttlSeconds();
                  case LeaseOutcome.NotFound() -> "not found";
                  case LeaseOutcome.Unavailable(RpcError why) -> why.text();
                }));
  }

  private void addLeaderTwo() {
    addLeaderTwo("http://one:2380", "http://two:2380");
  }

  private void addLeaderTwo(String... urls) {
    String context =
        "{\"id\":2,\"peerURLs\":[\"%s\"],\"name\":\"n\"}".formatted(String.join("\",\"", urls));
    machine.raft.commit(
        EntryType.CONF_CHANGE,
        new RaftpbConfChangeCodec()
            .encode(
                ConfChange.single(
                    ConfChange.Kind.ADD_NODE,
                    2,
                    0,
                    Bytes.wrap(context.getBytes(StandardCharsets.UTF_8)))));
    machine.run();
  }

  @Test
  void theLeaderAnswersAtOnce() {
    lead();
    grant(1, 10);
    keepAlive(1);
    keepAlive(9);
    assertEquals(1, renewals.renewedTotal());
    assertEquals(List.of("ttl 10", "not found"), outcomes);
  }

  @Test
  void anUnknownLeaseWaitsForWhatIsCommitted() {
    lead();
    long applied = machine.applier.appliedIndex();
    machine.raft.committed(applied + 1);
    keepAlive(1);
    assertEquals(List.of(), outcomes);
    // LEASE-50
    passMillis(2_500);
    assertEquals(List.of(), outcomes);
    machine.raft.committed(applied);
    grant(1, 10);
    assertEquals(List.of("ttl 10"), outcomes);
  }

  @Test
  void aStalledLeaderAsksTheQuorum() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.raft.mayHaveSuccessor = true;
    keepAlive(1);
    // LEASE-52
    assertEquals(List.of(), outcomes);
    assertEquals(1, machine.raft.readIndexes.size());
    machine.raft.follow(2, 2);
    machine.reads.leaderChanged();
    // The next leader answers.
    machine.reads.onReadState(
        new ReadState(machine.applier.appliedIndex(), machine.raft.readIndexes.getLast()));
    assertEquals(List.of(), outcomes);
    machine.nanos.addAndGet(Machine.SECOND / 10);
    var _ = machine.timers.doWork();
    assertTrue(posts.getFirst().startsWith("http://one:2380"), posts::toString);
  }

  @Test
  void aLeaderWhoseQuorumIsSilentRenewsNothing() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.raft.mayHaveSuccessor = true;
    keepAlive(1);
    machine.reads.stop();
    assertEquals(List.of(), outcomes);
    machine.nanos.addAndGet(7 * Machine.SECOND);
    var _ = machine.timers.doWork();
    assertEquals(List.of("etcdserver: request timed out"), outcomes);
  }

  @Test
  void aLeaderThatAppliesNothingRenewsOnceTheQuorumAnswers() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.raft.mayHaveSuccessor = true;
    keepAlive(1);
    machine.reads.onReadState(
        new ReadState(machine.applier.appliedIndex() + 1, machine.raft.readIndexes.getLast()));
    assertEquals(List.of("ttl 10"), outcomes);
  }

  @Test
  void lateKeepAlivesShareTheirResets() {
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true)
        .start(machine.timers);
    lead();
    for (int id = 1; id <= 100; id++) {
      grant(id, 60);
    }
    int before = machine.raft.log.size();
    machine.advance(40 * Machine.SECOND);
    machine.run();
    assertEquals(before + 1, machine.raft.log.size());
    for (int id = 1; id <= 100; id++) {
      keepAlive(id);
    }
    machine.run();
    passMillis(1);
    assertEquals(Collections.nCopies(100, "ttl 60"), outcomes);
    assertEquals(before + 3, machine.raft.log.size());
  }

  @Test
  void aCheckpointIsResetFirst() {
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true)
        .start(machine.timers);
    lead();
    grant(1, 1_000);
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER,
            LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(1).setRemainingTTL(300))
                .build(),
            _ -> {});
    machine.run();
    int before = machine.raft.log.size();
    keepAlive(1);
    assertEquals(List.of(), outcomes);
    machine.run();
    passMillis(1);
    // LEASE-54
    assertEquals(List.of("ttl 1000"), outcomes);
    keepAlive(1);
    assertEquals(before + 1, machine.raft.log.size());
  }

  /// LEASE-81, from the schedule into the log.
  @Test
  void theLeaderWritesDownWhatIsLeft() {
    Lessor lessor =
        new Lessor(machine.leases, () -> 0, machine.nanos::get, Machine.SECOND, 5 * MINUTE);
    machine.leases.listen(lessor);
    new LeaseCheckpointer(lessor, leadership, machine.proposer, () -> true).start(machine.timers);
    machine.raft.lead(2);
    lessor.leadershipChanged(machine.raft.view());
    for (int id = 1; id <= 1_500; id++) {
      grant(id, 3_000);
    }
    assertTrue(lessor.termBegan(2));
    int before = machine.raft.log.size();
    machine.advance(5 * MINUTE - Machine.SECOND);
    assertEquals(before, machine.raft.log.size());
    machine.advance(2 * Machine.SECOND);
    machine.run();
    // No more than 1000 to an entry.
    assertEquals(before + 2, machine.raft.log.size());
    assertEquals(
        Set.of(2_700L),
        machine.leases.all().stream()
            .map(LeaseRecord::remainingTtlSeconds)
            .collect(Collectors.toSet()));
  }

  /// LEASE-50
  @Test
  void withoutTheFastWayEachRenewalWaitsForWhatIsCommitted() {
    LeaseRenewals slow = renewals(false);
    lead();
    grant(1, 10);
    long applied = machine.applier.appliedIndex();
    machine.raft.committed(applied + 1);
    keepAlive(renewals, 1);
    assertEquals(List.of("ttl 10"), outcomes);
    keepAlive(slow, 1);
    assertEquals(List.of("ttl 10"), outcomes);
    machine.raft.committed(applied);
    grant(2, 10);
    assertEquals(List.of("ttl 10", "ttl 10"), outcomes);
  }

  /// LEASE-53
  @Test
  void anOverdueLeaseIsNotFoundOnceItIsRevoked() {
    lead();
    grant(1, 2);
    passMillis(2_000);
    keepAlive(1);
    passMillis(100);
    assertEquals(List.of(), outcomes);
    startExpirer();
    passMillis(500);
    machine.run();
    passMillis(250);
    assertEquals(List.of("not found"), outcomes);
  }

  @Test
  void aLeaderThatHangsLeavesTimeForAnotherAttempt() {
    addLeaderTwo();
    follow(2);
    forwarder =
        (_, _, _, nanos, answer) -> machine.timers.after(nanos, () -> answer.done(0, new byte[0]));
    keepAlive(1);
    leaderRenewsAll();
    passMillis(2_001);
    assertEquals(List.of("ttl 30"), outcomes);
  }

  /// LEASE-55, LEASE-92: no response, a refusal, and a response of the wrong length.
  @ParameterizedTest
  @ValueSource(ints = {0, 400, 200})
  void aFollowerRepeatsAFailedRequestAfterAPause(int status) {
    followSilentLeader();
    keepAlive(1);
    assertEquals(List.of("http://one:2380,http://two:2380" + LeaseRoutes.BATCH), posts);
    leaderRenewsAll();
    open.getFirst().answer().done(status, new byte[0]);
    assertEquals(List.of(), outcomes);
    passMillis(1);
    assertEquals(List.of("ttl 30"), outcomes);
  }

  /// LEASE-43
  @Test
  void thePausesGrowAndTheTimeoutEndsThem() {
    addLeaderTwo();
    follow(2);
    keepAlive(1);
    passMillis(6_999);
    assertEquals(List.of(), outcomes);
    passMillis(1);
    assertEquals(List.of("etcdserver: request timed out"), outcomes);
    assertTrue(posts.size() > 28 && posts.size() < 40, () -> posts.size() + " requests");
    follow(0);
    keepAlive(1);
    passMillis(7_000);
    assertEquals("etcdserver: no leader", outcomes.getLast());
  }

  @Test
  void keepAlivesShareTheNextRequestWhichNamesEachLeaseOnce() {
    followSilentLeader();
    int inFlight = RemoteLeader.Route.BATCH.maxInFlight;
    for (int i = 0; i < inFlight + 10; i++) {
      keepAlive(1);
    }
    for (int id = 2; id <= LeaseMessages.MAX_BATCH_LEASES + 1; id++) {
      keepAlive(id);
    }
    List<Integer> sizes = new ArrayList<>();
    while (!open.isEmpty()) {
      assertTrue(open.size() <= inFlight);
      Post post = open.removeFirst();
      sizes.add(post.body().length / Long.BYTES);
      post.answer().done(200, batchResponse(post.body(), _ -> 30L));
    }
    assertEquals(List.of(1, 1, 1, 1, LeaseMessages.MAX_BATCH_LEASES, 1), sizes);
    assertEquals(inFlight + 10 + LeaseMessages.MAX_BATCH_LEASES, outcomes.size());
  }

  @Test
  void eachCodeOfABatchHasItsOutcome() {
    addLeaderTwo();
    follow(2);
    forwarder = (_, _, body, _, answer) -> answer.done(200, body);
    keepAlive(-1);
    keepAlive(-2);
    keepAlive(20);
    assertEquals(List.of("not found", "ttl 20"), outcomes);
    leaderRenewsAll();
    passMillis(1);
    assertEquals("ttl 30", outcomes.getLast());
  }

  @Test
  void aForwardedRenewalCountsFromItsRequest() {
    followSilentLeader();
    List<LeaseOutcome<Renewal>> received = new ArrayList<>();
    long sentNanos = machine.nanos.get();
    renewals.keepAlive(1, received::add);
    passMillis(900);
    open.getFirst().answer().done(200, LeaseMessages.encodeBatch(List.of(30L)));
    assertEquals(List.of(new LeaseOutcome.Found<>(new Renewal(30, sentNanos))), received);
  }

  @Test
  void aLeaderWithoutBatchesGetsALimitedNumberOfRequestsAtATime() {
    followLeaderWithoutBatches();
    LongStream.rangeClosed(1, 1_000).forEach(this::keepAlive);
    assertArrayEquals(LeaseMessages.keepAliveRequest(1), open.getFirst().body());
    for (int left = 1_000; left > 0; left--) {
      assertEquals(Math.min(left, RemoteLeader.Route.ETCD.maxInFlight), open.size());
      open.removeFirst().answer().done(200, LeaseMessages.keepAliveResponse(1, 30));
    }
    assertEquals(Collections.nCopies(1_000, "ttl 30"), outcomes);
    assertEquals(1_001, posts.size());
    keepAlive(1);
    // LEASE-92
    open.removeFirst().answer().done(404, new byte[0]);
    assertEquals("not found", outcomes.getLast());
  }

  @Test
  void aKeepAliveDoesNotWaitForTheBacklogOfAnotherStream() { // LEASE-55
    followLeaderWithoutBatches();
    LongStream.rangeClosed(1, 1_000).forEach(id -> renewals.keepAlive(id, true, _ -> {}));
    keepAlive(1_000);
    open.getLast().answer().done(200, LeaseMessages.keepAliveResponse(1_000, 30));
    assertEquals(List.of("ttl 30"), outcomes);
  }

  /// The two ends of a forward, joined without a network.
  @Test
  void theLeaderServesForwards() throws Exception {
    lead();
    grant(7, 60);
    byte[] keepAlive = LeaseKeepAliveRequest.newBuilder().setID(7).build().toByteArray();
    serve(LeaseRoutes.KEEP_ALIVE, keepAlive);
    assertEquals("200", outcomes.getLast());
    assertEquals(60, LeaseKeepAliveResponse.parseFrom(lastBody).getTTL());
    serve(
        LeaseRoutes.KEEP_ALIVE, LeaseKeepAliveRequest.newBuilder().setID(8).build().toByteArray());
    assertEquals("404", outcomes.getLast());
    serve(LeaseRoutes.KEEP_ALIVE, new byte[] {-1});
    assertEquals("400", outcomes.getLast());
    byte[] query =
        LeaseInternalRequest.newBuilder()
            .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true))
            .build()
            .toByteArray();
    serve(LeaseRoutes.INTERNAL, query);
    assertEquals("200", outcomes.getLast());
    assertEquals(
        60, LeaseInternalResponse.parseFrom(lastBody).getLeaseTimeToLiveResponse().getGrantedTTL());
    // A follower of etcd's ends by a panic without it.
    assertTrue(LeaseInternalResponse.parseFrom(lastBody).getLeaseTimeToLiveResponse().hasHeader());
    machine.raft.committed(machine.applier.appliedIndex() + 1);
    serve(LeaseRoutes.INTERNAL, query);
    machine.advance(Machine.SECOND);
    // LEASE-91
    assertEquals("408", outcomes.getLast());
    machine.raft.committed(machine.applier.appliedIndex());
    follow(2);
    serve(LeaseRoutes.INTERNAL, query);
    assertEquals("500", outcomes.getLast());
    serve(LeaseRoutes.KEEP_ALIVE, keepAlive);
    assertEquals("400", outcomes.getLast());
  }

  /// LEASE-53: the overdue lease is not renewed, and the others do not wait for its revoke.
  @Test
  void theLeaderRenewsOfABatchWhatNeedsNoWait() {
    lead();
    grant(1, 60);
    grant(2, 2);
    passMillis(3_000);
    assertEquals(List.of(-1L, 60L, -2L), serveBatch("/members/waiting-renewals", 2L, 1L, 9L));
    assertEquals(60, machine.lessor.timeToLive(1, false).remainingSeconds());
    follow(2);
    assertEquals(List.of(-1L), serveBatch(LeaseRoutes.BATCH, 1L));
    serve(LeaseRoutes.BATCH, new byte[7]);
    assertEquals(List.of("200", "200", "400"), outcomes);
  }

  /// LEASE-50
  @Test
  void aStalledApplyLoopFailsOnlyTheUnknownLeasesOfABatch() {
    lead();
    grant(1, 60);
    machine.raft.committed(machine.applier.appliedIndex() + 1);
    assertEquals(List.of(60L), serveBatch(LeaseRoutes.BATCH, 1L));
    serve(LeaseRoutes.BATCH, LeaseMessages.encodeBatch(List.of(1L, 9L)));
    passMillis(1_000);
    assertEquals(List.of(60L, -1L), LeaseMessages.decodeBatch(lastBody));
  }

  private void startExpirer() {
    new LeaseExpirer(
            machine.lessor,
            leadership,
            machine.proposer,
            () -> machine.state.auth().current().memberPrincipal(),
            7 * Machine.SECOND)
        .start(machine.timers);
  }

  @Test
  void expiryRevokesThroughTheLog() {
    startExpirer();
    lead();
    LongStream.rangeClosed(1, 2_000).forEach(id -> grant(id, 2));
    machine.advance(2 * Machine.SECOND);
    for (int i = 0; i < 3; i++) {
      machine.run();
    }
    // All in one look: what is done makes room for the next.
    assertEquals(0, machine.leases.count());
    assertEquals(ScriptedRaft.SELF, machine.raft.view().leader());
  }

  @Test
  void aNewLeaderEndsTheWaitForTheOldOne() {
    followSilentLeader();
    LongStream.rangeClosed(1, 10).forEach(this::keepAlive);
    leaderRenewsAll();
    machine.raft.follow(2, 4);
    renewals.leaderChanged();
    passMillis(2);
    open.getFirst().answer().done(200, LeaseMessages.encodeBatch(List.of(99L)));
    assertEquals(Collections.nCopies(10, "ttl 30"), outcomes);
  }

  @Test
  void aLeaseDoesNotExpireWhileItsKeepAliveWaitsForTheQuorum() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.nanos.addAndGet(9 * Machine.SECOND);
    machine.raft.mayHaveSuccessor = true;
    keepAlive(1);
    machine.nanos.addAndGet(2 * Machine.SECOND);
    assertEquals(List.of(), outcomes);
    machine.reads.onReadState(
        new ReadState(machine.applier.appliedIndex(), machine.raft.readIndexes.getLast()));
    assertEquals(List.of("ttl 10"), outcomes);
  }
}

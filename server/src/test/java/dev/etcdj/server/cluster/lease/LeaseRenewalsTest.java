package dev.etcdj.server.cluster.lease;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.leasepb.LeaseInternalRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.statemachine.apply.Machine;
import dev.etcdj.server.statemachine.apply.ScriptedRaft;
import dev.etcdj.server.statemachine.state.LeaseRecord;
import dev.etcdj.server.statemachine.wire.RaftpbConfChangeCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Guarantees how keepalives and time-to-live queries find a leader. Source: LEASE-40..66,
/// LEASE-90..92.
class LeaseRenewalsTest {
  private static final long MINUTE = 60 * Machine.SECOND;

  private final Machine machine = new Machine().bootstrap();
  private final List<String> outcomes = new ArrayList<>();
  private final List<String> posts = new ArrayList<>();
  private PeerCalls forwarder = (_, _, _, _, answer) -> answer.done(0, new byte[0]);
  private final LeadershipCheck leadership =
      new LeadershipCheck(machine.raft, machine.reads, machine.nanos::get, Machine.SECOND / 10);
  private final LeaseRenewals renewals = renewals(true);

  private LeaseRenewals renewals(boolean fast) {
    return new LeaseRenewals(
        new LeaseRenewals.Limits(7 * Machine.SECOND, Machine.SECOND, fast),
        machine.lessor,
        new LeaseRenewals.Leader(
            machine.raft,
            machine.membership,
            leadership,
            (urls, path, body, nanos, answer) -> {
              posts.add(String.join(",", urls) + path);
              forwarder.post(urls, path, body, nanos, answer);
            }),
        machine.appliedWaits,
        machine.timers,
        machine.nanos::get);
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
        new LeaseRenewals.KeepAliveCallback() {
          @Override
          public void renewed(long ttlSeconds) {
            outcomes.add("ttl " + ttlSeconds);
          }

          @Override
          public void failed(EtcdException why) {
            outcomes.add(why.text());
          }
        });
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
    assertEquals(List.of("ttl 10", "ttl 0"), outcomes);
  }

  @Test
  void anUnknownLeaseWaitsForWhatIsCommitted() {
    lead();
    long applied = machine.applier.appliedIndex();
    machine.raft.committed(applied + 1);
    keepAlive(1);
    assertEquals(List.of(), outcomes);
    // LEASE-50
    machine.advance(Machine.SECOND);
    assertEquals(
        List.of("etcdserver: request timed out, waiting for the applied index took too long"),
        outcomes);
    machine.raft.committed(applied);
    keepAlive(1);
    assertEquals("ttl 0", outcomes.getLast());
  }

  @Test
  void aStalledLeaderAsksTheQuorum() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.raft.lastTickNanos = machine.nanos.get() - Machine.SECOND;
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
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true, 1 << 20)
        .start(machine.timers);
    lead();
    for (int id = 1; id <= 100; id++) {
      grant(id, 60);
    }
    int before = machine.raft.log.size();
    machine.advance(30 * Machine.SECOND);
    machine.run();
    assertEquals(before + 1, machine.raft.log.size());
    for (int id = 1; id <= 100; id++) {
      keepAlive(id);
    }
    machine.run();
    assertEquals(Collections.nCopies(100, "ttl 60"), outcomes);
    assertEquals(before + 3, machine.raft.log.size());
  }

  @Test
  void aCheckpointIsResetFirst() {
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true, 1 << 20)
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
    new LeaseCheckpointer(lessor, leadership, machine.proposer, () -> true, 1 << 20)
        .start(machine.timers);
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
    machine.advance(Machine.SECOND);
    assertEquals(
        "etcdserver: request timed out, waiting for the applied index took too long",
        outcomes.getLast());
    machine.raft.committed(applied);
    keepAlive(slow, 1);
    assertEquals("ttl 10", outcomes.getLast());
  }

  @Test
  void aLeaderThatHangsLeavesTimeForAnotherAttempt() {
    addLeaderTwo();
    follow(2);
    forwarder =
        (_, _, _, nanos, answer) -> machine.timers.after(nanos, () -> answer.done(0, new byte[0]));
    keepAlive(1);
    machine.advance(Machine.SECOND);
    forwarder = (_, _, body, _, answer) -> answer.done(200, RenewalBatches.answer(body, _ -> 30));
    for (int i = 0; i < 150; i++) {
      machine.advance(Machine.SECOND / 20);
    }
    assertEquals(List.of("ttl 30"), outcomes);
  }

  @Test
  void aFollowerAsksTheLeaderInRounds() {
    addLeaderTwo();
    follow(2);
    keepAlive(1);
    String urls = "http://one:2380,http://two:2380";
    assertEquals(List.of(urls + LeaseRoutes.BATCH), posts);
    forwarder = (_, _, body, _, answer) -> answer.done(200, RenewalBatches.answer(body, _ -> 30));
    assertEquals(List.of(), outcomes);
    // LEASE-55: after a pause.
    machine.advance(Machine.SECOND / 20);
    assertEquals(List.of("ttl 30"), outcomes);
    assertEquals(2, posts.size());
    // LEASE-92
    forwarder = (_, _, _, _, answer) -> answer.done(404, new byte[0]);
    keepAlive(1);
    assertEquals("ttl 0", outcomes.getLast());
    forwarder = (_, _, _, _, answer) -> answer.done(0, new byte[0]);
    keepAlive(1);
    for (int i = 0; i < 150; i++) {
      machine.advance(Machine.SECOND / 20);
    }
    // LEASE-43
    assertEquals("etcdserver: request timed out", outcomes.getLast());
    follow(0);
    keepAlive(1);
    for (int i = 0; i < 8; i++) {
      machine.advance(Machine.SECOND);
    }
    assertEquals("etcdserver: no leader", outcomes.getLast());
  }

  @Test
  void anEtcdLeaderGetsALimitedNumberOfRequestsAtATime() {
    addLeaderTwo();
    follow(2);
    List<PeerCalls.Answer> open = new ArrayList<>();
    forwarder =
        (_, path, _, _, answer) -> {
          if (!path.equals(LeaseRoutes.KEEP_ALIVE)) {
            answer.done(404, new byte[0]);
          } else {
            open.add(answer);
          }
        };
    for (int i = 0; i < 1_000; i++) {
      keepAlive(1);
    }
    for (int left = 1_000; left > 0; left--) {
      assertEquals(Math.min(left, RenewalBatches.MAX_ALONE), open.size());
      open.removeFirst().done(200, PeerAnswers.keepAlive(1, 30));
      var _ = machine.timers.doWork();
    }
    assertEquals(Collections.nCopies(1_000, "ttl 30"), outcomes);
  }

  /// The two ends of a forward, joined without a network.
  @Test
  void theLeaderServesForwards() throws Exception {
    lead();
    grant(7, 60);
    byte[] keepAlive = LeaseKeepAliveRequest.newBuilder().setID(7).build().toByteArray();
    renewals.serveKeepAlive(keepAlive, this::record);
    assertEquals("200", outcomes.getLast());
    assertEquals(60, LeaseKeepAliveResponse.parseFrom(lastBody).getTTL());
    renewals.serveKeepAlive(
        LeaseKeepAliveRequest.newBuilder().setID(8).build().toByteArray(), this::record);
    assertEquals("404", outcomes.getLast());
    renewals.serveKeepAlive(new byte[] {-1}, this::record);
    assertEquals("400", outcomes.getLast());
    byte[] query =
        LeaseInternalRequest.newBuilder()
            .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true))
            .build()
            .toByteArray();
    renewals.serveInternal(query, this::record);
    assertEquals("200", outcomes.getLast());
    assertEquals(
        60, LeaseInternalResponse.parseFrom(lastBody).getLeaseTimeToLiveResponse().getGrantedTTL());
    // A follower of etcd's ends by a panic without it.
    assertTrue(LeaseInternalResponse.parseFrom(lastBody).getLeaseTimeToLiveResponse().hasHeader());
    machine.raft.committed(machine.applier.appliedIndex() + 1);
    renewals.serveInternal(query, this::record);
    machine.advance(Machine.SECOND);
    // LEASE-91
    assertEquals("408", outcomes.getLast());
    machine.raft.committed(machine.applier.appliedIndex());
    follow(2);
    renewals.serveInternal(query, this::record);
    assertEquals("500", outcomes.getLast());
    renewals.serveKeepAlive(keepAlive, this::record);
    assertEquals("400", outcomes.getLast());
  }

  @Test
  void aLeaderWithoutWaitingBatchesIsAskedForTheRestAlone() {
    addLeaderTwo("http://one:2380");
    follow(2);
    forwarder =
        (_, path, body, _, answer) -> {
          if (path.equals(LeaseRoutes.BATCH)) {
            answer.done(200, RenewalBatches.answer(body, id -> id == 1 ? 30 : 0));
          } else {
            answer.done(404, new byte[0]);
          }
        };
    keepAlive(1);
    keepAlive(2);
    assertEquals(List.of("ttl 30", "ttl 0"), outcomes);
    String batch = "http://one:2380" + LeaseRoutes.BATCH;
    assertEquals(
        List.of(
            batch, batch, "http://one:2380" + LeaseRoutes.WAITING_BATCH, "http://one:2380/leases"),
        posts);
  }

  /// LEASE-53: the overdue lease is not renewed, and the others do not wait for its revoke.
  @Test
  void theLeaderRenewsOfABatchWhatNeedsNoWait() {
    lead();
    grant(1, 60);
    grant(2, 2);
    machine.advance(5 * Machine.SECOND);
    machine.raft.lastTickNanos = machine.nanos.get();
    byte[] ids = ByteBuffer.allocate(24).putLong(2).putLong(1).putLong(9).array();
    renewals.serveBatch(ids, this::record);
    assertArrayEquals(ByteBuffer.allocate(24).putLong(8, 60).array(), lastBody);
    assertEquals(60, machine.lessor.timeToLive(1, false).remainingSeconds());
    assertEquals(1, renewals.renewedTotal());
    renewals.serveBatch(new byte[7], this::record);
    follow(2);
    renewals.serveBatch(ids, this::record);
    assertEquals(List.of("200", "400", "400"), outcomes);
  }

  private byte[] lastBody = new byte[0];

  private void record(int status, byte[] body) {
    outcomes.add("" + status);
    lastBody = body;
  }

  @Test
  void expiryRevokesThroughTheLog() {
    LeaseExpirer expirer =
        new LeaseExpirer(
            machine.lessor,
            leadership,
            machine.proposer,
            () -> machine.state.auth().current().member(),
            7 * Machine.SECOND);
    expirer.start(machine.timers);
    lead();
    for (int id = 1; id <= 2_000; id++) {
      grant(id, 2);
    }
    machine.advance(2 * Machine.SECOND);
    for (int i = 0; i < 3; i++) {
      machine.run();
    }
    // All in one look: what is done makes room for the next.
    assertEquals(0, machine.leases.count());
    assertEquals(ScriptedRaft.SELF, machine.raft.view().leader());
  }

  /// LEASE-52: its loop ticks again, but another leader may have let the lease expire meanwhile.
  @Test
  void aLeaderThatWasPausedAsksTheQuorum() {
    lead();
    addLeaderTwo();
    grant(1, 10);
    machine.raft.mayHaveSuccessor = true;
    keepAlive(1);
    assertEquals(List.of(), outcomes);
    assertEquals(1, machine.raft.readIndexes.size());
  }

  @Test
  void theResponseOfASlowLeaderCounts() {
    addLeaderTwo();
    follow(2);
    forwarder =
        (_, _, body, nanos, answer) ->
            machine.timers.after(
                Math.min(nanos, 4 * Machine.SECOND),
                () ->
                    answer.done(
                        nanos > 4 * Machine.SECOND ? 200 : 0,
                        RenewalBatches.answer(body, _ -> 30)));
    keepAlive(1);
    machine.advance(4 * Machine.SECOND);
    assertEquals(List.of("ttl 30"), outcomes);
  }

  @Test
  void aNewTermEndsTheWaitForTheOldLeader() {
    addLeaderTwo();
    follow(2);
    List<PeerCalls.Answer> hanging = new ArrayList<>();
    forwarder = (_, _, _, _, answer) -> hanging.add(answer);
    keepAlive(1);
    keepAlive(2);
    forwarder = (_, _, body, _, answer) -> answer.done(200, RenewalBatches.answer(body, _ -> 30));
    machine.raft.follow(2, 4);
    machine.advance(Machine.SECOND / 4);
    machine.advance(Machine.SECOND / 20);
    hanging.getFirst().done(200, ByteBuffer.allocate(8).putLong(99).array());
    assertEquals(List.of("ttl 30", "ttl 30"), outcomes);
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

  @Test
  void aWaitingBatchIsAnsweredWhenTheCheckpointIsReset() {
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true, 1 << 20)
        .start(machine.timers);
    lead();
    grant(1, 60);
    machine.advance(30 * Machine.SECOND);
    machine.run();
    renewals.serveWaitingBatch(ByteBuffer.allocate(16).putLong(1).putLong(9).array(), this::record);
    assertEquals(List.of(), outcomes);
    machine.run();
    assertArrayEquals(
        ByteBuffer.allocate(16).putLong(60).putLong(RenewalBatches.NOT_FOUND).array(), lastBody);
  }

  @Test
  void aFollowerNeedsNoRequestForEachLeaseThatWaits() {
    addLeaderTwo();
    follow(2);
    forwarder =
        (_, path, body, _, answer) ->
            answer.done(
                200,
                RenewalBatches.answer(
                    body,
                    id ->
                        path.equals(LeaseRoutes.BATCH)
                            ? 0
                            : id == 1 ? 30 : RenewalBatches.NOT_FOUND));
    keepAlive(1);
    keepAlive(2);
    assertEquals(List.of("ttl 30", "ttl 0"), outcomes);
    assertTrue(posts.stream().noneMatch(post -> post.endsWith(LeaseRoutes.KEEP_ALIVE)));
  }

  @Test
  void aSlowRevokeHoldsUpAWaitingBatchOnlyForAnElectionTimeout() {
    lead();
    grant(1, 60);
    grant(2, 2);
    machine.advance(5 * Machine.SECOND);
    renewals.serveWaitingBatch(ByteBuffer.allocate(16).putLong(1).putLong(2).array(), this::record);
    machine.advance(Machine.SECOND);
    assertArrayEquals(
        ByteBuffer.allocate(16).putLong(60).putLong(RenewalBatches.FAILED).array(), lastBody);
  }
}

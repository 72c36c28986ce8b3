package dev.etcdj.junit.faults.callers;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingElection;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Waits behind a leader, and observes the election, through all faults. When the leader's session
/// closes, the standby must take over, although one member is still cut off.
record StandbyCaller(SeedRun run, Client client) implements SeedRun.Caller {
  private static final ByteString STANDBY = copyFromUtf8("standby");

  @Override
  public void run(Random random) throws Exception {
    String name = run.key("standby").toStringUtf8();
    LeaseSession first = run.direct.blocking().session(600);
    BlockingElection leader = run.direct.blocking().election(first, name);
    leader.campaign(ByteString.EMPTY);
    Election standby = new Election(run.persistently(() -> client.session(600)), name);
    AtomicReference<CompletableFuture<Ownership>> campaign =
        new AtomicReference<>(standby.campaign(STANDBY));
    LeaderWatch leaders = client.blocking().leaders(name);
    while (run.faulty()) {
      if (campaign.get().isDone()) {
        run.checkExpected(failure(campaign.get()));
        campaign.set(standby.campaign(STANDBY));
      }
      ByteString published = copyFromUtf8(Long.toHexString(random.nextLong()));
      leader.proclaim(published);
      observe(leaders, published, random);
      Thread.sleep(random.nextInt(2_000));
    }
    first.close();
    Ownership won =
        run.persistently(
            () ->
                campaign.get().isCompletedExceptionally()
                    ? standby.campaign(STANDBY)
                    : campaign.get());
    assertEquals(won.key(), run.persistently(standby::leader).orElseThrow().key());
    observe(leaders, STANDBY, random);
    CompletableFuture<GetResponse> pending = leaders.next();
    leaders.close();
    SeedRun.eventually("closing ends the wait for a leader", pending::isDone);
    assertEquals(RpcError.Code.CANCELED, failure(leaders.next()).code());
    checkHowWaitsEnd(name);
  }

  private void observe(LeaderWatch leaders, ByteString latest, Random random) throws Exception {
    SeedRun.eventually(
        "an observer gets the latest value",
        () ->
            run.impatiently(leaders.next(), random)
                .filter(found -> found.kvs().getFirst().value().equals(latest))
                .isPresent());
  }

  /// @param name an election that has a leader
  private void checkHowWaitsEnd(String name) throws Exception {
    LeaseSession session = run.direct.blocking().session(600);
    assertTrue(
        run.direct.blocking().mutex(session, name + "-free").tryLock(Duration.ZERO).isPresent(),
        "a free lock is taken without a wait");
    Election election = new Election(session, name);
    election.campaign(STANDBY).cancel(false);
    SeedRun.eventually(
        "a cancelled future stays in the queue",
        () -> run.list(copyFromUtf8(name + "/")).count() == 2);
    CompletableFuture<Ownership> resigned = election.campaign(STANDBY);
    run.track(election.resign());
    assertEquals(RpcError.Code.CANCELED, failure(resigned).code());
    assertEquals("election: not leader", failure(election.proclaim(STANDBY)).text());
    CompletableFuture<Ownership> expired = election.campaign(STANDBY);
    session.close();
    assertEquals("election: session is expired", failure(expired).text());
    assertEquals(1, run.list(copyFromUtf8(name)).count(), "closing a session releases its locks");
  }

  private static EtcdException failure(CompletableFuture<?> future) {
    return assertThrows(EtcdException.class, () -> SeedRun.await("a wait ends", future));
  }
}

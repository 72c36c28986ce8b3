package dev.etcdj.robustness.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;

/// Takes a lock, or leads, for a moment, again and again. Meanwhile it writes, on condition that
/// the key of its ownership is still the same.
final class Contender extends ClientProgram {
  /// What it contends for.
  enum Contest {
    LOCK,
    ELECTION
  }

  private static final int TTL_SECONDS = 3;
  private static final int TURNS_PER_SESSION = 20;
  private static final int WRITES = 3;
  private static final int MAX_PAUSE_MILLIS = 40;

  /// One pause of twenty: long enough for the lease to end meanwhile.
  private static final int MAX_LONG_PAUSE_MILLIS = 4_000;

  /// How late the end of a lease may be told, on a machine with few processors.
  private static final long LATE_NANOS = 500_000_000;

  /// One ownership, from when it was told to when it was given back or told to be lost.
  private static final class Tenure {
    final Ownership ownership;
    final long from = System.nanoTime();
    private long until = Long.MAX_VALUE;
    private boolean takenAway;
    final List<Long> writes = new ArrayList<>();

    Tenure(Ownership ownership) {
      this.ownership = ownership;
    }

    synchronized void end() {
      until = Math.min(until, System.nanoTime());
    }

    synchronized void leaseEnded(KeepAlive.End why) {
      takenAway = why == KeepAlive.End.GONE;
      end();
    }

    /// Whether the server ended its lease within the time that it had acknowledged.
    synchronized boolean wasTakenAway() {
      return takenAway;
    }

    synchronized long until() {
      return until;
    }
  }

  private final Contest contest;
  private final String name;
  private final Random random;
  private final List<Tenure> tenures = new ArrayList<>();
  private int entered;

  Contender(Contest contest, int number, long seed, List<String> endpoints) {
    super(contest + " " + number, endpoints);
    this.contest = contest;
    this.name = contest + " " + number;
    this.random = new Random(seed + number);
  }

  /// How often it had what it contends for; after its end.
  int tenures() {
    return tenures.size();
  }

  @Override
  boolean expects(EtcdException error) {
    return super.expects(error)
        || error.text().equals(RpcError.LEASE_NOT_FOUND.text())
        || error.text().endsWith("session is expired");
  }

  @Override
  void turn() throws Exception {
    LeaseSession session = await(client.session(TTL_SECONDS));
    try {
      for (int i = 0; i < TURNS_PER_SESSION && !stopping() && !session.ended().isDone(); i++) {
        contend(session);
      }
    } finally {
      await(session.end());
    }
  }

  private void contend(LeaseSession session) throws InterruptedException {
    ByteString value = ByteString.copyFromUtf8(name + "/" + entered++);
    Mutex mutex = new Mutex(session, contest.name());
    Election election = new Election(session, contest.name());
    Ownership own;
    try {
      own = await(contest == Contest.LOCK ? mutex.lock() : election.campaign(value));
    } catch (EtcdException error) {
      if (UNKNOWN_OUTCOME.contains(error.code())) {
        return; // It may stand in line; the next turn of the session finds out.
      }
      throw error;
    }
    Tenure tenure = new Tenure(own);
    tenures.add(tenure);
    session.ended().thenAccept(tenure::leaseEnded);
    try {
      for (int i = 0; i < WRITES; i++) {
        write(tenure, value);
        boolean longer = random.nextInt(20) == 0;
        Thread.sleep(random.nextInt(longer ? MAX_LONG_PAUSE_MILLIS : MAX_PAUSE_MILLIS));
      }
    } finally {
      tenure.end();
    }
    ResponseHeader _ = await(contest == Contest.LOCK ? mutex.unlock() : election.resign());
  }

  private void write(Tenure tenure, ByteString value) throws InterruptedException {
    Ownership own = tenure.ownership;
    TxnResponse response =
        await(
            client
                .kv()
                .txn(
                    new TxnRequest(
                        List.of(
                            Compare.key(
                                own.key(),
                                Compare.Relation.EQUAL,
                                new Compare.CreateRevision(own.createRevision()))),
                        List.of(
                            PutRequest.of(ByteString.copyFromUtf8("work of " + contest), value),
                            GetRequest.of(KeyRange.single(own.key()))),
                        List.of())));
    if (response.succeeded()) {
      tenure.writes.add(response.header().revision());
      if (contest == Contest.ELECTION) {
        GetResponse announced = (GetResponse) response.responses().getLast();
        assertEquals(value, announced.kvs().getFirst().value(), "what the leader announces");
      }
    }
  }

  /// It had the oldest key of the contest when it was told so, and at each write.
  @Override
  void check(StoreHistory history) {
    NavigableMap<Long, Long> winners = history.winners(contest + "/");
    for (Tenure tenure : tenures) {
      Ownership own = tenure.ownership;
      assertEquals(
          own.createRevision(),
          winners.floorEntry(own.header().revision()).getValue(),
          () -> name + " was told that it won: " + own);
      for (long revision : tenure.writes) {
        assertEquals(
            own.createRevision(),
            winners.floorEntry(revision).getValue(),
            () -> name + " wrote at revision " + revision + " with " + own);
      }
    }
  }

  /// No two believed at the same time that they had it.
  ///
  /// @param ours whether the server is under test, too. A client cannot know in time of a lease
  ///     that another server ends early; that is only reported
  static void checkOneAtATime(List<Contender> contenders, boolean ours) {
    List<Tenure> all =
        contenders.stream()
            .flatMap(contender -> contender.tenures.stream())
            .filter(tenure -> tenure.until() > tenure.from)
            .sorted(Comparator.comparingLong(tenure -> tenure.from))
            .toList();
    for (int i = 1; i < all.size(); i++) {
      Tenure before = all.get(i - 1);
      Tenure after = all.get(i);
      long overlap = before.until() - after.from;
      if (!ours && overlap > 0 && before.wasTakenAway()) {
        System.out.println("the server ended the lease of " + before.ownership + " early");
        continue;
      }
      assertTrue(
          overlap < LATE_NANOS,
          () ->
              "%s and %s at once for %d ms"
                  .formatted(before.ownership, after.ownership, overlap / 1_000_000));
    }
  }
}

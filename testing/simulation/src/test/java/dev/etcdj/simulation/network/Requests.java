package dev.etcdj.simulation.network;

import static dev.etcdj.simulation.network.PeerPair.RECEIVER;
import static dev.etcdj.simulation.network.PeerPair.SENDER;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/// Sends seeded requests through a [PeerPair], and checks the contract of the peer network:
///
/// - What arrives was sent, and is whole.
/// - A request arrives at most once, unless it is repeatable.
/// - A call or a snapshot ends once. If it succeeds, it has arrived.
/// - After the faults, every kind of request gets through again.
///
/// The monitor of this object guards all its state.
final class Requests implements PeerPair.Receiver {
  private static final int ROUNDS = 400;
  private static final int MAX_OPEN = 8;
  private static final long TIMEOUT_NANOS = 2_000_000_000L;

  enum Kind {
    PROPOSAL,
    APPEND,
    HEARTBEAT,
    SNAPSHOT,
    CALL,
    REPEATABLE_CALL;

    boolean hasResult() {
      return this == SNAPSHOT || this == CALL || this == REPEATABLE_CALL;
    }
  }

  enum Effect {
    LOST,
    REORDERED,
    REPEATED,
    ARRIVED_BUT_FAILED,
    ARRIVED_AFTER_ITS_RESULT
  }

  /// Something that the network may do, and did.
  record Observation(Kind kind, Effect effect) {}

  /// The network did something that it must not do.
  static final class Violation extends AssertionError {
    private final String rule;

    Violation(String rule, String message) {
      super(rule + ": " + message);
      this.rule = rule;
    }

    String rule() {
      return rule;
    }
  }

  private static final class Request {
    private final int number;
    private final Kind kind;
    private int arrivals;
    private boolean ended;
    private boolean failed;

    Request(int number, Kind kind) {
      this.number = number;
      this.kind = kind;
    }

    @Override
    public String toString() {
      return kind + " " + number;
    }
  }

  private final long seed;
  private final Random random;
  private final Map<Object, Request> byContents = new HashMap<>();
  private final Set<Request> open = new HashSet<>();
  private final Map<Kind, Integer> newestArrived = new EnumMap<>(Kind.class);
  private final Set<Observation> observations = new HashSet<>();
  private final List<Violation> violations = new ArrayList<>();
  private int sent;
  private long lastIndex;

  Requests(long seed) {
    this.seed = seed;
    this.random = new Random(seed);
  }

  /// Does not return if a call never ends or the network does not recover.
  Set<Observation> run(PeerPair pair) throws InterruptedException {
    for (int round = 0; round < ROUNDS; round++) {
      if (round == ROUNDS / 2) {
        pair.openStreams();
      }
      sendSome(pair);
    }
    pair.heal();
    int beforeHealing = sent;
    while (!allKindsArrivedAfter(beforeHealing)) {
      sendSome(pair);
    }
    awaitOpen(pair, 0);
    return judge();
  }

  private void sendSome(PeerPair pair) throws InterruptedException {
    for (int count = 1 + random.nextInt(4); count > 0; count--) {
      send(pair, Kind.values()[random.nextInt(Kind.values().length)]);
    }
    awaitOpen(pair, MAX_OPEN);
  }

  private void awaitOpen(PeerPair pair, int most) throws InterruptedException {
    do {
      pair.pause();
    } while (openCount() > most);
  }

  private synchronized int openCount() {
    return open.size();
  }

  private synchronized boolean allKindsArrivedAfter(int number) {
    return Arrays.stream(Kind.values())
        .allMatch(kind -> newestArrived.getOrDefault(kind, 0) > number);
  }

  private synchronized void send(PeerPair pair, Kind kind) {
    byte[] body = new byte[Long.BYTES + random.nextInt(random.nextInt(20) == 0 ? 100_000 : 100)];
    random.nextBytes(body);
    if (kind == Kind.SNAPSHOT && open.stream().anyMatch(other -> other.kind == kind)) {
      return;
    }
    Request request = new Request(++sent, kind);
    if (kind.hasResult()) {
      open.add(request);
    }
    Bytes data = Bytes.wrap(body);
    switch (kind) {
      case PROPOSAL -> {
        var entries = List.of(new Entry(0, 0, EntryType.NORMAL, data));
        pair.send(expect(request, new Message.Propose(SENDER, RECEIVER, 1, entries)));
      }
      case APPEND -> {
        long previous = lastIndex++;
        var entries = List.of(new Entry(1, lastIndex, EntryType.NORMAL, data));
        pair.send(
            expect(request, new Message.Append(SENDER, RECEIVER, 1, 1, previous, entries, 0)));
      }
      case HEARTBEAT ->
          pair.send(expect(request, new Message.Heartbeat(SENDER, RECEIVER, 1, sent, Bytes.EMPTY)));
      case SNAPSHOT ->
          pair.sendSnapshot(
              expect(
                  request, new Message.InstallSnapshot(SENDER, RECEIVER, sent, RealPair.SNAPSHOT)),
              failed -> ended(request, failed));
      case CALL, REPEATABLE_CALL -> {
        expect(request, ByteBuffer.wrap(body));
        PeerCalls calls = kind == Kind.CALL ? pair.calls() : pair.calls().repeatable();
        calls.post(
            pair.receiverUrls(),
            PeerPair.PATH,
            body,
            TIMEOUT_NANOS,
            (status, response) -> {
              require(status != 200 || Arrays.equals(body, response), "whole response", request);
              ended(request, status != 200);
            });
      }
    }
  }

  private <T> T expect(Request request, T contents) {
    byContents.put(contents, request);
    return contents;
  }

  @Override
  public void received(Message message) {
    arrived(message);
  }

  @Override
  public void serve(byte[] body, PeerCalls.ResponseCallback answer) {
    arrived(ByteBuffer.wrap(body));
    answer.done(200, body);
  }

  private synchronized void arrived(Object contents) {
    Request request = byContents.get(contents);
    require(request != null, "whole request", contents.getClass());
    if (request != null) {
      request.arrivals++;
      require(
          request.arrivals == 1 || request.kind == Kind.REPEATABLE_CALL, "at most once", request);
      int newest = newestArrived.merge(request.kind, request.number, Math::max);
      observe(request.number < newest, request, Effect.REORDERED);
      observe(request.ended, request, Effect.ARRIVED_AFTER_ITS_RESULT);
    }
  }

  private synchronized void ended(Request request, boolean failed) {
    require(open.remove(request), "one result", request);
    require(failed || request.arrivals > 0, "success means arrival", request);
    request.ended = true;
    request.failed = failed;
  }

  private synchronized Set<Observation> judge() {
    if (!violations.isEmpty()) {
      violations.stream().skip(1).limit(20).forEach(violations.getFirst()::addSuppressed);
      throw violations.getFirst();
    }
    for (Request request : byContents.values()) {
      observe(request.arrivals == 0, request, Effect.LOST);
      observe(request.arrivals > 1, request, Effect.REPEATED);
      observe(request.arrivals > 0 && request.failed, request, Effect.ARRIVED_BUT_FAILED);
    }
    return Set.copyOf(observations);
  }

  private void observe(boolean happened, Request request, Effect effect) {
    if (happened) {
      observations.add(new Observation(request.kind, effect));
    }
  }

  private synchronized void require(boolean holds, String rule, Object subject) {
    if (!holds) {
      violations.add(new Violation(rule, subject + " with -Dseed=" + seed));
    }
  }
}

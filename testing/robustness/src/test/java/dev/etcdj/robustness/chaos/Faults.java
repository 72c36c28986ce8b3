package dev.etcdj.robustness.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.robustness.ProcessCluster;
import dev.etcdj.testkit.MemberProcess;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;

/// Breaks one member at a time and mends it again, each kind of fault once before any comes again.
/// Every fault is proven to have taken place.
final class Faults {
  /// What happens to a member.
  private enum Kind {
    LEADER_KILLED,
    FOLLOWER_KILLED,
    LEADER_PAUSED,
    FOLLOWER_PAUSED,
    LEADER_ISOLATED,
    FOLLOWER_ISOLATED,
    LEADER_RESTARTED,
    CLIENTS_CUT;

    boolean ofLeader() {
      return switch (this) {
        case LEADER_KILLED, LEADER_PAUSED, LEADER_ISOLATED, LEADER_RESTARTED -> true;
        case FOLLOWER_KILLED, FOLLOWER_PAUSED, FOLLOWER_ISOLATED, CLIENTS_CUT -> false;
      };
    }
  }

  private final RelayedCluster cluster;
  private final ProcessCluster members;
  private final Random random;
  private final int maxMillis;
  private final Queue<Kind> next = new ArrayDeque<>();
  private final Map<Kind, Integer> done = new EnumMap<>(Kind.class);

  /// @param maxMillis how long a fault may last
  Faults(RelayedCluster cluster, Random random, int maxMillis) {
    this.cluster = cluster;
    this.members = cluster.members();
    this.random = random;
    this.maxMillis = maxMillis;
  }

  /// Whether each kind has had its turn.
  boolean complete() {
    return done.size() == Kind.values().length;
  }

  /// How often each kind took place.
  Map<Kind, Integer> done() {
    return done;
  }

  /// Lets the next fault happen, and returns when all members are well again.
  void one() throws Exception {
    if (next.isEmpty()) {
      List<Kind> kinds = new ArrayList<>(List.of(Kind.values()));
      Collections.shuffle(kinds, random);
      next.addAll(kinds);
    }
    Kind kind = next.remove();
    int leader = members.leader();
    int victim = kind.ofLeader() ? leader : (leader + 1 + random.nextInt(2)) % members.size();
    begin(kind, victim);
    prove(kind, victim);
    Thread.sleep(random.nextInt(maxMillis));
    end(kind, victim);
    members.awaitHealthy();
    members.reconnect();
    done.merge(kind, 1, Integer::sum);
  }

  private void begin(Kind kind, int victim) throws Exception {
    MemberProcess member = members.member(victim);
    switch (kind) {
      case LEADER_KILLED, FOLLOWER_KILLED -> member.kill();
      case LEADER_PAUSED, FOLLOWER_PAUSED -> member.pause();
      case LEADER_ISOLATED, FOLLOWER_ISOLATED -> cluster.isolate(victim);
      case LEADER_RESTARTED -> member.terminate();
      case CLIENTS_CUT -> cluster.cutClients(victim);
    }
  }

  /// Who has no others, or does not run, answers no linearizable read; and if it led, another does
  /// now. Who has lost only its clients answers the test, and they wait.
  private void prove(Kind kind, int victim) throws Exception {
    if (kind == Kind.CLIENTS_CUT) {
      await(kind, () -> cluster.clientsWait(victim));
      await(kind, () -> members.answers(victim));
      return;
    }
    if (kind == Kind.LEADER_ISOLATED || kind == Kind.FOLLOWER_ISOLATED) {
      // A member that is cut off in only one direction serves no read either.
      await(kind, cluster::heldDialedConnection);
    }
    // A signal takes effect a moment after it was sent.
    await(kind, () -> !members.answers(victim));
    if (kind.ofLeader()) {
      await(kind, () -> members.leader() != victim);
    }
  }

  private static void await(Kind kind, Callable<Boolean> effect) throws Exception {
    for (int look = 0; !effect.call(); look++) {
      assertTrue(look < 300, () -> kind + " has no effect");
      Thread.sleep(100);
    }
  }

  private void end(Kind kind, int victim) throws Exception {
    MemberProcess member = members.member(victim);
    switch (kind) {
      case LEADER_KILLED, FOLLOWER_KILLED, LEADER_RESTARTED -> member.start();
      case LEADER_PAUSED, FOLLOWER_PAUSED -> member.resume();
      case LEADER_ISOLATED, FOLLOWER_ISOLATED, CLIENTS_CUT -> cluster.heal();
    }
  }
}

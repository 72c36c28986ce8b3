package dev.etcdj.server.cluster.reconfig;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.server.transport.peer.PeerClient;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Changes the members of a [Machine].
public final class ChangesFixture {
  /// What came of the promotions that this member has decided.
  public final List<ApplyResult> promotions = new ArrayList<>();

  public Leader leader = (_, _) -> null;

  private final Machine machine;

  public ChangesFixture(Machine machine) {
    this.machine = machine;
  }

  /// The leader, when this member asks it for a promotion.
  @FunctionalInterface
  public interface Leader {
    PeerClient.@Nullable Response asked(String url, @Nullable String token);
  }

  /// Changes the members as a strict member does.
  public MemberChanges memberChanges() {
    return memberChanges(true);
  }

  /// @param strict whether what might cost the majority is refused
  public MemberChanges memberChanges(boolean strict) {
    return memberChanges(strict, id -> machine.connections.activeSince(id));
  }

  /// @param others tells which members are connected and can serve
  public MemberChanges memberChanges(boolean strict, Connections others) {
    return new MemberChanges(
        new QuorumGuard(strict, machine.membership, others, machine.nanos::get),
        new Succession(
            machine.raft,
            machine.membership,
            _ -> true,
            machine.timers,
            machine.applier::appliedTerm,
            2 * Machine.SECOND,
            machine.nanos::get),
        machine.proposer,
        machine.committedWait,
        new PromotionForwarder(
            (urls, path, token, _, answer) ->
                answer.accept(leader.asked(urls.getFirst() + path, token)),
            machine.raft,
            machine.membership,
            machine.timers,
            7 * Machine.SECOND,
            machine.nanos::get),
        promotions::add,
        InstantSource.fixed(Instant.ofEpochSecond(1_700_000_000)),
        1);
  }
}

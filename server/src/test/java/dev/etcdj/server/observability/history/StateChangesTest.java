package dev.etcdj.server.observability.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.server.observability.metrics.Metrics;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that joins reports no change of the members from before its own addition.
/// Method: real member records, which get the log's changes between polls.
class StateChangesTest {
  private final Machine machine = new Machine();

  @Test
  void aJoiningMemberReportsOnlyLaterChanges() {
    Metrics.About about = new Metrics.About(1, "", "", () -> "", Map.of(), false);
    try (Metrics metrics = new Metrics(about, () -> 0)) {
      StateChanges changes =
          new StateChanges(
              machine.raft::view,
              _ -> false,
              machine.membership,
              _ -> true,
              machine.alarms,
              metrics);
      machine.raft.follow(1, 2);
      assertEquals(List.of(), memberEvents(changes));
      apply(ConfChange.Kind.ADD_NODE, 1);
      apply(ConfChange.Kind.ADD_NODE, 2);
      assertEquals(List.of(), memberEvents(changes));
      apply(ConfChange.Kind.REMOVE_NODE, 2);
      apply(ConfChange.Kind.ADD_NODE, ScriptedRaft.SELF);
      assertEquals(List.of(), memberEvents(changes));

      apply(ConfChange.Kind.ADD_NODE, 3);
      apply(ConfChange.Kind.REMOVE_NODE, 1);
      assertEquals(List.of("MEMBER_REMOVED 1", "MEMBER_ADDED 3"), memberEvents(changes));
    }
  }

  private void apply(ConfChange.Kind kind, long id) {
    WriteBatch batch = machine.backend.begin();
    var _ = machine.membership.apply(ConfChange.single(kind, id, 0, Bytes.EMPTY), batch);
    batch.publish();
  }

  private static List<String> memberEvents(StateChanges changes) {
    return changes.poll(false).stream()
        .map(event -> event.getKind() + " " + event.getMember())
        .filter(text -> text.startsWith("MEMBER_"))
        .toList();
  }
}

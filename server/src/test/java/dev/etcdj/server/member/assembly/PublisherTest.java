package dev.etcdj.server.member.assembly;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that publishes itself again after a snapshot waits for no timeout, and
/// begins to serve only once. Method: a real state machine, whose raft holds proposals back.
class PublisherTest {
  private final Machine machine = new Machine().bootstrap();
  private final Publisher publisher;
  private int published;

  PublisherTest() throws ConfigException {
    ServerConfig config = ServerConfig.builder().build();
    publisher =
        new Publisher(
            config, ScriptedRaft.SELF, machine.proposer, machine.timers, () -> published++);
  }

  private void passTimeoutAndPause() {
    machine.advance(8 * Machine.SECOND);
    machine.advance(Machine.SECOND);
  }

  @Test
  void aSecondAttemptReplacesOneWhoseEntryIsNeverApplied() {
    machine.raft.hold = true;
    publisher.publish();
    machine.raft.hold = false;
    publisher.publish();
    machine.run();
    assertEquals(1, published);

    int entries = machine.raft.log.size();
    passTimeoutAndPause();
    publisher.publish();
    assertEquals(entries, machine.raft.log.size());
  }

  @Test
  void twoAppliedAttemptsPublishOnce() {
    publisher.publish();
    publisher.publish();
    machine.run();
    assertEquals(1, published);
  }

  @Test
  void onlyTheLatestAttemptIsRepeated() {
    machine.raft.hold = true;
    publisher.publish();
    publisher.publish();
    passTimeoutAndPause();
    assertEquals(3, machine.raft.held.size());
    assertEquals(0, published);
  }
}

package dev.etcdj.core.statemachine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// Guarantee: whoever keeps a reading of the state goes on reading the store in force when a
/// leader's snapshot has replaced the one before, as automatic compaction does. Method: the parts
/// of a member, and what the install of a snapshot does to them.
class ReplicatedStateTest {
  private final Machine machine = new Machine().bootstrap();

  private void put() {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    var _ = machine.proposer.propose(InternalRaftRequest.PUT_FIELD_NUMBER, request, _ -> {});
    machine.run();
  }

  @Test
  void theRevisionIsThatOfTheStoreInForce() {
    LongSupplier revision = machine.state::revision;
    put();
    machine.kv.close();
    var _ = machine.state.load();
    put();
    assertEquals(3, revision.getAsLong());
    assertEquals(2, machine.kv.revision());
  }
}

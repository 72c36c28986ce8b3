package dev.etcdj.server.api.service.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.service.ServiceFixture;
import org.junit.jupiter.api.Test;

/// Guarantee: a caller without the permission is not told what is wrong with its request. Method:
/// calls through the pipeline of a member with users.
class MaintenanceErrorOrderTest {
  private final ServiceFixture member = new ServiceFixture();
  private final Pipeline pipeline = member.pipeline((_, _) -> member.now("alice"));

  @Test
  void someRequestsAreLookedAtAfterTheirCaller() {
    member.enableAuth();
    Machine machine = member.machine;
    DowngradeRequest downgrade = DowngradeRequest.newBuilder().setVersion("rubbish").build();
    AlarmRequest alarm = AlarmRequest.newBuilder().setActionValue(7).build();
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        error(
            new Downgrade(machine.state, member.headers, machine.space, machine.proposer),
            downgrade));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        error(new MaintenanceOperations.Alarm(member.headers), alarm));
  }

  private <Q extends MessageLite> String error(UnaryOperation<Q> operation, Q request) {
    TestClient.Exchange call = ServiceFixture.connect(pipeline).call(operation, request);
    member.machine.run();
    return call.error;
  }
}

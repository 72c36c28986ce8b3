package dev.etcdj.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.status.RpcError;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

/// Guarantee: a code says the same whoever found the failure, the member or gRPC on this side.
class ErrorsTest {
  /// gRPC says UNKNOWN when a request meets the end of its connection. A read is repeated after
  /// UNAVAILABLE alone, and the outcome of a change is known after any other code.
  @Test
  void aLostConnectionIsUnavailable() {
    Status lost =
        Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
    assertEquals(RpcError.Code.UNAVAILABLE, Errors.of(lost).code());
  }

  @Test
  void whatAMemberDoesNotNameStaysUnknown() {
    Status told = Status.UNKNOWN.withDescription("raft proposal dropped");
    assertEquals(RpcError.Code.UNKNOWN, Errors.of(told).code());
    assertEquals("raft proposal dropped", Errors.of(told).text());
  }
}

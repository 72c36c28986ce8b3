package dev.etcdj.server.api.service.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.RpcError;
import org.junit.jupiter.api.Test;

/// Guarantee: a lock or a campaign that meets a size limit fails with ResourceExhausted, although
/// other errors of its nested calls lose their code (CONC-2).
class ComposedOperationTest {
  @Test
  void onlyASizeLimitKeepsResourceExhausted() {
    assertEquals(
        RpcError.Code.RESOURCE_EXHAUSTED,
        ComposedOperation.ofComposed(RefusalReason.tooManyFields(1)).code());
    assertEquals(
        RpcError.Code.UNKNOWN, ComposedOperation.ofComposed(RpcError.NO_SPACE.exception()).code());
  }
}

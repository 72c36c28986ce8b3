package dev.etcdj.server.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.integration.TestMember;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that ends does not wait for clients that watch its health, or that might ask
/// what it serves; they learn why it goes (MAINT-82).
class LibraryCallsTest {
  /// The health service keeps the name, and grpc-java the token.
  @Test
  void theirTokensAndRequestsAreCounted() throws Exception {
    try (TestMember member = TestMember.alone()) {
      String large = "x".repeat(500_000);
      Metadata headers = new Metadata();
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), large);
      var health = new Received<HealthCheckRequest, HealthCheckResponse>(false);
      HealthGrpc.newStub(member.channel())
          .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
          .watch(HealthCheckRequest.newBuilder().setService(large).build(), health);
      var _ = health.next();

      assertTrue(member.metric("etcdj_server_memory_pool_call_bytes") > 3 * large.length());
    }
  }

  @Test
  void endWithTheMember() throws Exception {
    try (TestMember member = TestMember.alone()) {
      var health = new Received<HealthCheckRequest, HealthCheckResponse>(false);
      HealthGrpc.newStub(member.channel()).watch(HealthCheckRequest.getDefaultInstance(), health);
      var reflection = new Received<ServerReflectionRequest, ServerReflectionResponse>(false);
      ServerReflectionGrpc.newStub(member.channel())
          .serverReflectionInfo(reflection)
          .onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
      var _ = health.next();
      var _ = reflection.next();
      member.server().close();
      for (Received<?, ?> stream : List.of(health, reflection)) {
        Status end = stream.end.take();
        assertEquals(Status.Code.UNAVAILABLE, end.getCode());
        assertEquals(RpcError.STOPPED.text(), end.getDescription());
      }
    }
  }
}

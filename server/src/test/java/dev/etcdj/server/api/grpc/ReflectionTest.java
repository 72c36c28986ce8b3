package dev.etcdj.server.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.etcdj.server.integration.TestMember;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Guarantee: tools such as grpcurl learn from a member what it serves, and with what messages.
class ReflectionTest {
  private static ServerReflectionResponse ask(
      TestMember member, ServerReflectionRequest.Builder request) throws Exception {
    CompletableFuture<ServerReflectionResponse> answer = new CompletableFuture<>();
    StreamObserver<ServerReflectionRequest> requests =
        ServerReflectionGrpc.newStub(member.channel())
            .serverReflectionInfo(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    answer.complete(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    answer.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(request.build());
    requests.onCompleted();
    return answer.get(20, TimeUnit.SECONDS);
  }

  @Test
  void tellsServicesAndTheirMessages() throws Exception {
    try (TestMember member = TestMember.alone()) {
      List<String> services =
          ask(member, ServerReflectionRequest.newBuilder().setListServices(""))
              .getListServicesResponse()
              .getServiceList()
              .stream()
              .map(ServiceResponse::getName)
              .toList();
      assertTrue(
          services.containsAll(
              List.of(
                  "etcdserverpb.KV",
                  "etcdserverpb.Watch",
                  "v3lockpb.Lock",
                  "v3electionpb.Election",
                  "grpc.health.v1.Health")),
          services::toString);
      for (String service : services) {
        String file =
            FileDescriptorProto.parseFrom(
                    ask(
                            member,
                            ServerReflectionRequest.newBuilder().setFileContainingSymbol(service))
                        .getFileDescriptorResponse()
                        .getFileDescriptorProto(0))
                .getPackage();
        assertEquals(service.substring(0, service.lastIndexOf('.')), file);
      }
    }
  }
}

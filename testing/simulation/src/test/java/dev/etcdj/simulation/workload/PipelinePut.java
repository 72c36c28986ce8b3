package dev.etcdj.simulation.workload;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.OpenCallCount;
import dev.etcdj.simulation.world.Origin;
import dev.etcdj.simulation.world.World;
import java.util.function.Consumer;

/// A put that goes through a member's pipeline and admission, like one of a real client. Its
/// response holds its memory while the client reads it.
final class PipelinePut implements UnaryTransport {
  private final World world;
  private final long readNanos;
  private final Consumer<PutResponse> onResponse;
  private final Consumer<EtcdException> onError;
  private UnaryLifecycle<PutRequest> call;
  private OpenCallCount calls;

  private PipelinePut(
      World world,
      long readNanos,
      Consumer<PutResponse> onResponse,
      Consumer<EtcdException> onError) {
    this.world = world;
    this.readNanos = readNanos;
    this.onResponse = onResponse;
    this.onError = onError;
  }

  @SuppressWarnings("unchecked")
  static void send(
      World world,
      Member member,
      PutRequest request,
      long readNanos,
      Consumer<PutResponse> onResponse,
      Consumer<EtcdException> onError) {
    Services services = member.services();
    var operation = (UnaryOperation<PutRequest>) services.operations().find("etcdserverpb.KV/Put");
    PipelinePut put = new PipelinePut(world, readNanos, onResponse, onError);
    put.call = new UnaryLifecycle<>(services.pipeline(), operation, new Origin(member, false), put);
    put.calls = member.calls();
    put.calls.opened();
    if (put.call.admit()) {
      put.call.onRequest(request, request.toByteArray());
    }
  }

  @Override
  public void sendResponse(WireMessage response) {
    try {
      onResponse.accept(PutResponse.parseFrom(response.toByteArray()));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
    world.time().after(readNanos, () -> call.loop().enqueue(() -> calls.close(call)));
  }

  @Override
  public void sendError(EtcdException error) {
    onError.accept(error);
    calls.close(call);
  }
}

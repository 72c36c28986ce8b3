package dev.etcdj.server.transport.direct;

import io.grpc.Context;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.List;

/// Passes the events that a [DirectCall] reports to several tracers.
final class CompositeTracer extends ServerStreamTracer {
  private final List<ServerStreamTracer> tracers;

  CompositeTracer(List<ServerStreamTracer> tracers) {
    this.tracers = tracers;
  }

  @Override
  public Context filterContext(Context context) {
    Context filtered = context;
    for (ServerStreamTracer tracer : tracers) {
      filtered = tracer.filterContext(filtered);
    }
    return filtered;
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    tracers.forEach(tracer -> tracer.serverCallStarted(call));
  }

  @Override
  public void inboundMessage(int sequence) {
    tracers.forEach(tracer -> tracer.inboundMessage(sequence));
  }

  @Override
  public void inboundWireSize(long bytes) {
    tracers.forEach(tracer -> tracer.inboundWireSize(bytes));
  }

  @Override
  public void outboundMessage(int sequence) {
    tracers.forEach(tracer -> tracer.outboundMessage(sequence));
  }

  @Override
  public void outboundWireSize(long bytes) {
    tracers.forEach(tracer -> tracer.outboundWireSize(bytes));
  }

  @Override
  public void streamClosed(Status status) {
    tracers.forEach(tracer -> tracer.streamClosed(status));
  }
}

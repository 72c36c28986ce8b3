package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.call.ConnectionStreams;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// What the metadata and the connection of a gRPC call say about its client.
abstract class GrpcOrigin<Q extends MessageLite> extends ServerCall.Listener<Incoming<Q>>
    implements CallOrigin {
  final ServerCall<Incoming<Q>, WireMessage> call;
  private final Metadata metadata;

  /// Null if the call did not arrive on a client port.
  private final @Nullable ConnectionStreams streams;

  private final int streamId;
  private final CallLoop loop = CallLoop.current(this::disconnect);

  GrpcOrigin(ServerCall<Incoming<Q>, WireMessage> call, Metadata metadata) {
    this.call = call;
    this.metadata = metadata;
    this.streams = call.getAttributes().get(ConnectionAttributes.STREAMS);
    this.streamId = streams == null ? 0 : streams.newestId();
  }

  @Override
  public final Caller caller() {
    return CallMetadata.caller(call, metadata);
  }

  @Override
  public final int tokenBytes() {
    return CallMetadata.tokenBytes(metadata);
  }

  @Override
  public final boolean claimsToInspect() {
    return CallMetadata.claimsToInspect(metadata);
  }

  @Override
  public final boolean requiresLeader() {
    return CallMetadata.requiresLeader(metadata);
  }

  @Override
  public final byte @Nullable [] clientApiVersion() {
    return CallMetadata.clientApiVersion(metadata);
  }

  /// The counter stands for the connection: clients of a Unix socket all have the same address.
  @Override
  public final Object connection() {
    return CallMetadata.connectionCalls(call);
  }

  @Override
  public final void disconnect() {
    if (streams != null) {
      streams.abort(streamId);
    }
  }

  @Override
  public final long sendProgress() {
    return streams == null ? 0 : streams.sendProgress(streamId);
  }

  @Override
  public final CallLoop loop() {
    return loop;
  }
}

package dev.etcdj.server.api.grpc;

import dev.etcdj.server.cluster.admission.ConnectionCalls;
import dev.etcdj.server.transport.grpcnetty.MessageBuffers;
import io.grpc.Attributes;
import io.grpc.ServerCall;

/// What calls find out about the connection they came on.
public final class ConnectionAttributes {

  private static final Attributes.Key<ConnectionCalls> CALLS =
      Attributes.Key.create("connection-calls");

  private static final Attributes.Key<Runnable> DISCONNECT = Attributes.Key.create("disconnect");

  private ConnectionAttributes() {}

  /// The attributes of a new connection that has [MessageBuffers].
  ///
  /// @param disconnect closes it, from any thread
  public static Attributes.Builder of(Runnable disconnect) {
    return MessageBuffers.ATTRIBUTES.toBuilder()
        .set(CALLS, new ConnectionCalls())
        .set(DISCONNECT, disconnect);
  }

  /// Closes the connection of `call`.
  static void disconnect(ServerCall<?, ?> call) {
    Runnable disconnect = call.getAttributes().get(DISCONNECT);
    if (disconnect != null) {
      disconnect.run();
    }
  }

  /// The calls that are open beside `call`.
  static ConnectionCalls calls(ServerCall<?, ?> call) {
    ConnectionCalls calls = call.getAttributes().get(CALLS);
    return calls == null ? new ConnectionCalls() : calls;
  }
}

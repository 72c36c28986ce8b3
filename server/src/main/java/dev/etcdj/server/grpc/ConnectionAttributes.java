package dev.etcdj.server.grpc;

import dev.etcdj.server.memory.ByteCount;
import dev.etcdj.server.memory.ConnectionCalls;
import dev.etcdj.server.memory.RequestMemory;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// What calls find out about the connection they came on.
public final class ConnectionAttributes {
  private static final Attributes.Key<RequestMemory> REQUESTS =
      Attributes.Key.create("request-memory");

  private static final Attributes.Key<ByteCount> ANSWERS = Attributes.Key.create("answer-memory");

  private static final Attributes.Key<ConnectionCalls> CALLS =
      Attributes.Key.create("connection-calls");

  private static final Attributes.Key<Runnable> DISCONNECT = Attributes.Key.create("disconnect");

  private ConnectionAttributes() {}

  /// What one connection has, beside what all have.
  ///
  /// @param disconnect closes it, from any thread
  public static Attributes.Builder ofOne(Attributes all, Runnable disconnect) {
    return all.toBuilder().set(CALLS, new ConnectionCalls()).set(DISCONNECT, disconnect);
  }

  /// Closes the connection of `call`.
  static void disconnect(ServerCall<?, ?> call) {
    Runnable disconnect = call.getAttributes().get(DISCONNECT);
    if (disconnect != null) {
      disconnect.run();
    }
  }

  /// The calls that are open beside `call`.
  public static ConnectionCalls calls(ServerCall<?, ?> call) {
    ConnectionCalls calls = call.getAttributes().get(CALLS);
    return calls == null ? new ConnectionCalls() : calls;
  }

  /// Of connections that have [MessageBuffers].
  ///
  /// @param requests counts what they receive
  /// @param answers counts the long answers that are on their way
  public static Attributes of(RequestMemory requests, ByteCount answers) {
    return MessageBuffers.ATTRIBUTES.toBuilder()
        .set(REQUESTS, requests)
        .set(ANSWERS, answers)
        .build();
  }

  /// What counts the answers of `call`; null where nothing does.
  static @Nullable ByteCount answers(ServerCall<?, ?> call) {
    return call.getAttributes().get(ANSWERS);
  }

  /// Whether a request must be refused, because too many of its size are under way.
  static boolean isOneTooMany(ServerCall<?, ?> call, int requestBytes) {
    if (requestBytes <= RequestMemory.LIGHT_BYTES) {
      return false;
    }
    RequestMemory requests = call.getAttributes().get(REQUESTS);
    return requests != null && requests.refuses(requestBytes);
  }
}

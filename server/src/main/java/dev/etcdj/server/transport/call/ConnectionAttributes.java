package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.grpcnetty.MessageBuffers;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gRPC attributes that the client port sets on a connection and that its calls read.
public final class ConnectionAttributes {
  /// The common name of the client's certificate, if the certificate identifies a user.
  public static final Attributes.Key<String> CERTIFICATE_NAME =
      Attributes.Key.create("certificate-name");

  /// Counts how often the port has paused reading the connection to serve the other sockets.
  public static final Attributes.Key<LongSupplier> READ_PAUSES =
      Attributes.Key.create("read-pauses");

  /// The streams of the connection.
  public static final Attributes.Key<ConnectionStreams> STREAMS = Attributes.Key.create("streams");

  private static final Attributes.Key<Attachment> ATTACHMENT = Attributes.Key.create("attachment");

  @OwnedBy("event-loop")
  private static final class Attachment {
    private @Nullable Object value;
  }

  private ConnectionAttributes() {}

  /// Returns the attributes of a new connection that allocates from [MessageBuffers].
  public static Attributes.Builder builder() {
    return MessageBuffers.ATTRIBUTES.toBuilder().set(ATTACHMENT, new Attachment());
  }

  /// Returns [#READ_PAUSES] of the connection of `call`, for use on its event loop.
  public static LongSupplier readPauses(ServerCall<?, ?> call) {
    LongSupplier pauses = call.getAttributes().get(READ_PAUSES);
    return pauses == null ? () -> 0 : pauses;
  }

  /// Returns the one object that the services keep for the connection of `call`, and creates it on
  /// first use. A call that did not arrive on a client port gets a new object each time.
  ///
  /// Thread: the connection's event loop.
  public static <T> T attachment(ServerCall<?, ?> call, Class<T> type, Supplier<T> create) {
    Attachment attachment = call.getAttributes().get(ATTACHMENT);
    if (attachment == null) {
      return create.get();
    }
    if (attachment.value == null) {
      attachment.value = create.get();
    }
    return type.cast(attachment.value);
  }
}

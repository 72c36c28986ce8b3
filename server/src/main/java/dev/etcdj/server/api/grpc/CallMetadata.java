package dev.etcdj.server.api.grpc;

import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.server.admission.ConnectionCalls;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.grpcnetty.RawMetadata;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// What clients say of themselves in the metadata of a call. Values stay bytes: most calls have
/// none, and a client may send what is no text.
final class CallMetadata {
  private static final Metadata.Key<byte[]> HAS_LEADER = RawMetadata.key("hasleader");
  private static final Metadata.Key<byte[]> API_VERSION = RawMetadata.key("client-api-version");
  private static final Metadata.Key<byte[]> TOKEN = RawMetadata.key("token");
  private static final Metadata.Key<byte[]> AUTHORIZATION = RawMetadata.key("authorization");
  private static final Metadata.Key<byte[]> INSPECT = RawMetadata.key("etcdj-inspect");
  private static final byte[] TRUE = "true".getBytes(StandardCharsets.US_ASCII);

  private CallMetadata() {}

  /// Whether the client wants to be turned away without a leader.
  static boolean requiresLeader(Metadata metadata) {
    byte[] value = metadata.get(HAS_LEADER);
    return value != null && Arrays.equals(value, TRUE);
  }

  static boolean claimsToInspect(Metadata metadata) {
    return metadata.containsKey(INSPECT);
  }

  static byte @Nullable [] clientApiVersion(Metadata metadata) {
    return metadata.get(API_VERSION);
  }

  /// The heap of the only values that may be long; see `KeptHeaders`.
  static int tokenBytes(Metadata metadata) {
    byte[] token = metadata.get(TOKEN);
    byte[] authorization = metadata.get(AUTHORIZATION);
    return (token == null ? 0 : token.length) + (authorization == null ? 0 : authorization.length);
  }

  /// Returns the counter of the open calls on the connection of `call`.
  static ConnectionCalls connectionCalls(ServerCall<?, ?> call) {
    return ConnectionAttributes.attachment(call, ConnectionCalls.class, ConnectionCalls::new);
  }

  /// Who made `call`.
  static Caller caller(ServerCall<?, ?> call, Metadata metadata) {
    byte[] token = metadata.get(TOKEN);
    if (token == null) {
      token = metadata.get(AUTHORIZATION);
    }
    return new Caller(
        token == null ? null : new String(token, StandardCharsets.UTF_8),
        call.getAttributes().get(ConnectionAttributes.CERTIFICATE_NAME),
        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }
}

package dev.etcdj.core.pipeline;

import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// The credentials and the address of a client. The [Authenticator] verifies the credentials.
///
/// @param token the auth token as the client sent it; null if the client sent none
/// @param certificateName the common name in the client's certificate, which may be empty. It is
///     null unless the port requires client certificates and has verified the certificate. It is
///     always null for calls through the JSON gateway (AUTH-42)
/// @param peer the client's address; null if there is none
public record Caller(
    @Nullable String token, @Nullable String certificateName, @Nullable SocketAddress peer) {
  /// A caller without credentials or an address.
  public static final Caller ANONYMOUS = new Caller(null, null, null);
}

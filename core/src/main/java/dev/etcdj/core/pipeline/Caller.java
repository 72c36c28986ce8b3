package dev.etcdj.core.pipeline;

import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// Who called, as the caller himself says. Whether it is true is for the [Authenticator] to find
/// out.
///
/// @param token as sent along, null when none was
/// @param certificateName common name in the client's certificate, maybe empty; null unless the
///     port demands certificates and has verified this one, and for calls by JSON (AUTH-42)
/// @param peer the address at the other end, null when there is none
public record Caller(
    @Nullable String token, @Nullable String certificateName, @Nullable SocketAddress peer) {
  /// Somebody who says nothing.
  public static final Caller ANONYMOUS = new Caller(null, null, null);
}

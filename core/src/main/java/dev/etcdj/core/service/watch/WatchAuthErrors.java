package dev.etcdj.core.service.watch;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;

/// Converts an auth error to the `cancel_reason` of the response that refuses a new watcher. The
/// reason is the full gRPC error string that a unary call would get (WATCH-13).
final class WatchAuthErrors {
  private WatchAuthErrors() {}

  /// Whether `error` has one of the gRPC codes that authentication and authorization errors use.
  static boolean isAuthError(EtcdException error) {
    return switch (error.code()) {
      case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION -> true;
      default -> false;
    };
  }

  /// Formats `error` as grpc-go does. Clients recognize only four errors in a `cancel_reason`:
  /// invalid token, empty user name, old auth revision and permission denied. Any other error is
  /// therefore reported as "permission denied".
  static String cancelReason(EtcdException error) {
    String text = error.text();
    if (text.equals(RpcError.INVALID_AUTH_TOKEN.text())) {
      return "rpc error: code = Unauthenticated desc = " + text;
    } else if (text.equals(RpcError.USER_EMPTY.text())
        || text.equals(RpcError.AUTH_OLD_REVISION.text())) {
      return "rpc error: code = InvalidArgument desc = " + text;
    }
    return "rpc error: code = PermissionDenied desc = " + RpcError.PERMISSION_DENIED.text();
  }
}

package dev.etcdj.core.service.watch;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;

/// Converts auth errors to the `cancel_reason` of a watcher that is refused. The reason is the full
/// gRPC error string that a unary call would get (WATCH-13).
final class WatchAuthErrors {
  private WatchAuthErrors() {}

  /// Whether `error` concerns the caller's credentials or permissions.
  static boolean isAuthError(EtcdException error) {
    return switch (error.code()) {
      case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION -> true;
      default -> false;
    };
  }

  /// Formats `error` as grpc-go does. Clients know only four auth errors here, so any other error
  /// is reported as "permission denied".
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

package dev.etcdj.core.service.watch;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;

/// How a watcher is told that its caller may not watch: with the whole of the error that another
/// call would get (WATCH-13).
final class AuthRefusals {
  private AuthRefusals() {}

  /// Whether `error` says something about the caller.
  static boolean isRefusal(EtcdException error) {
    return switch (error.code()) {
      case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION -> true;
      default -> false;
    };
  }

  /// As Go's gRPC library puts an error into words. What is not of the four that clients know is
  /// told as "permission denied".
  static String reason(EtcdException error) {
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

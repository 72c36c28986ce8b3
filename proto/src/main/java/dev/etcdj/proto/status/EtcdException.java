package dev.etcdj.proto.status;

/// A failed request, with its gRPC status code and etcd's error message. It is an expected outcome
/// on hot paths, so it has no stack trace unless a blocking call throws it.
public class EtcdException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final RpcError.Code code;

  /// Creates an error that [RpcError] does not list. Clients receive it unchanged (ERR-2).
  public EtcdException(RpcError.Code code, String text) {
    super(text, null, false, false);
    this.code = code;
  }

  /// Creates an error that `cause` explains, such as a failed connection attempt.
  public EtcdException(RpcError.Code code, String text, Throwable cause) {
    super(text, cause, false, false);
    this.code = code;
  }

  /// Copies `original` and adds the current thread's stack trace, for a caller that waited for it.
  public EtcdException(EtcdException original) {
    super(original.text(), original.getCause());
    this.code = original.code;
  }

  /// Returns the gRPC status code.
  public final RpcError.Code code() {
    return code;
  }

  /// Returns etcd's error message, such as `etcdserver: key not found`.
  public final String text() {
    return String.valueOf(getMessage());
  }
}

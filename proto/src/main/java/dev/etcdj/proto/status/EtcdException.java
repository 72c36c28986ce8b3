package dev.etcdj.proto.status;

/// An error that a client sees, with the code and text it is sent with. Carries no stack trace:
/// it is an expected outcome, made on hot paths.
public class EtcdException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final RpcError.Code code;

  /// An error outside the table, sent as it is (ERR-2).
  public EtcdException(RpcError.Code code, String text) {
    super(text, null, false, false);
    this.code = code;
  }

  /// The same error with the current thread's stack trace, for a caller that waited for it.
  public EtcdException(EtcdException original) {
    super(original.text());
    this.code = original.code;
  }

  /// The code it arrives with.
  public final RpcError.Code code() {
    return code;
  }

  /// The exact text.
  public final String text() {
    return String.valueOf(getMessage());
  }
}

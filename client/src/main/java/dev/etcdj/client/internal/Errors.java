package dev.etcdj.client.internal;

import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;

/// gRPC's failures as the one exception that callers see.
public final class Errors {
  /// Errors that come before a change is proposed, although their code does not say so.
  private static final List<RpcError> REFUSALS =
      List.of(RpcError.UNHEALTHY, RpcError.MEMBER_NOT_ENOUGH_STARTED, RpcError.PASSWORD_TOO_LONG);

  private Errors() {}

  /// The failure of one of the client's futures, without its wrapper.
  public static EtcdException of(Throwable failure) {
    return switch (failure) {
      case EtcdException error -> error;
      case CompletionException wrapper when wrapper.getCause() instanceof EtcdException error ->
          error;
      case CancellationException ignored -> RpcError.CONTEXT_CANCELED.exception();
      default -> new EtcdException(RpcError.Code.INTERNAL, failure.toString(), failure);
    };
  }

  /// Returns whether `failure` has the text of `error`. Codes differ between versions of etcd.
  public static boolean is(Throwable failure, RpcError error) {
    return of(failure).text().equals(error.text());
  }

  /// Returns whether a member refused a request because of its own state, before it did anything.
  static boolean isMemberRefusal(EtcdException error) {
    return is(error, RpcError.MEMBER_CANNOT_SERVE)
        || is(error, RpcError.NOT_SUPPORTED_FOR_LEARNER)
        || is(error, RpcError.NO_LEADER)
        || is(error, RpcError.PROPOSAL_DROPPED)
        || is(error, RpcError.REQUEST_TOO_MANY_REQUESTS);
  }

  /// What the caller gets for a change that was sent and ended with `error`.
  static EtcdException ofSentWrite(EtcdException error) {
    boolean unknown =
        !rejectsRequest(error.code()) && REFUSALS.stream().noneMatch(refusal -> is(error, refusal));
    return unknown && !isMemberRefusal(error) ? new UnknownOutcomeException(error) : error;
  }

  /// Returns whether another member, or the same one later, may succeed. It does not say whether
  /// the request may be sent again.
  public static boolean isTransient(Throwable failure) {
    return !rejectsRequest(of(failure).code()) || is(failure, RpcError.NOT_SUPPORTED_FOR_LEARNER);
  }

  /// Returns whether the code says that the request was judged, and has changed nothing.
  private static boolean rejectsRequest(RpcError.Code code) {
    return switch (code) {
      // RESOURCE_EXHAUSTED: the response may have been too large, and etcd applies the write that
      // exceeds its quota.
      case CANCELED,
          UNKNOWN,
          DEADLINE_EXCEEDED,
          RESOURCE_EXHAUSTED,
          ABORTED,
          INTERNAL,
          UNAVAILABLE,
          OK ->
          false;
      case INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          FAILED_PRECONDITION,
          OUT_OF_RANGE,
          UNIMPLEMENTED,
          DATA_LOSS,
          UNAUTHENTICATED ->
          true;
    };
  }

  /// Code and exact text of `status`. A deadline or cancellation that happened on this side has
  /// gRPC's own wording, which names internals: it gets etcd's instead (ERR-4).
  public static EtcdException of(Status status) {
    EtcdException error = withoutCause(status);
    Throwable cause = status.getCause();
    return cause == null ? error : new EtcdException(error.code(), error.text(), cause);
  }

  private static EtcdException withoutCause(Status status) {
    // gRPC reports this as a cancellation if it happens while a response is parsed.
    for (Throwable each = status.getCause(); each != null; each = each.getCause()) {
      if (each instanceof OutOfMemoryError) {
        return new EtcdException(
            RpcError.Code.UNKNOWN,
            "the client is out of memory; request fewer keys, or raise the JVM's -Xmx: "
                + each.getMessage());
      }
    }
    RpcError.Code code = RpcError.Code.values()[status.getCode().value()];
    String text = status.getDescription();
    boolean fromServer = text != null && text.startsWith("etcdserver:");
    if (!fromServer && code == RpcError.Code.DEADLINE_EXCEEDED) {
      return RpcError.CONTEXT_DEADLINE_EXCEEDED.exception();
    }
    if (!fromServer && code == RpcError.Code.CANCELED) {
      return RpcError.CONTEXT_CANCELED.exception();
    }
    if (text == null) {
      text = "";
    }
    Throwable cause = status.getCause();
    if (code == RpcError.Code.UNKNOWN && cause instanceof IOException) {
      // What gRPC makes of a request that meets the end of its connection.
      code = RpcError.Code.UNAVAILABLE;
    }
    if (cause != null && cause.getMessage() != null && !text.contains(cause.getMessage())) {
      text = text.isEmpty() ? cause.getMessage() : text + ": " + cause.getMessage();
    }
    return new EtcdException(code, text);
  }
}

package dev.etcdj.server.api.gateway;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.http.HttpReply;
import java.nio.charset.StandardCharsets;

/// Errors of calls as HTTP tells them.
final class GatewayErrors {
  static final String JSON = "application/json";

  private GatewayErrors() {}

  /// The caller's own time is over.
  static EtcdException tooLate() {
    return new EtcdException(RpcError.Code.DEADLINE_EXCEEDED, "context deadline exceeded");
  }

  static EtcdException silent() {
    return new EtcdException(
        RpcError.Code.DEADLINE_EXCEEDED,
        "the rest of the request did not arrive within 10 seconds");
  }

  /// The request is malformed.
  static EtcdException invalid(String text) {
    return new EtcdException(RpcError.Code.INVALID_ARGUMENT, text);
  }

  /// What answers a call that has failed before it sent anything.
  static HttpReply reply(EtcdException error) {
    HttpReply reply = HttpReply.json(status(error.code()), body(error));
    return error.code() == RpcError.Code.UNAUTHENTICATED
        ? reply.with("WWW-Authenticate", error.text())
        : reply;
  }

  /// The error as a JSON object.
  static String body(EtcdException error) {
    byte[] text = new JsonEncoder().string(error.text()).toByteArray();
    return "{\"code\":%d,\"message\":%s}"
        .formatted(error.code().number(), new String(text, StandardCharsets.UTF_8));
  }

  static int status(RpcError.Code code) {
    return switch (code) {
      case OK -> 200;
      case CANCELED -> 499;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case DEADLINE_EXCEEDED -> 504;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case PERMISSION_DENIED -> 403;
      case RESOURCE_EXHAUSTED -> 429;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case UNAUTHENTICATED -> 401;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
    };
  }
}

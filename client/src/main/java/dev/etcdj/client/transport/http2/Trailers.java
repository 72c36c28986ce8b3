package dev.etcdj.client.transport.http2;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How a call ended, out of its last headers.
final class Trailers {
  private Trailers() {}

  /// Whether these first headers come from something that knows no gRPC, so that nothing else that
  /// follows them counts.
  static boolean isRefusal(List<HeaderBlock.Header> headers) {
    String status = find(headers, ":status");
    return status != null && !status.equals("200");
  }

  static Status status(List<HeaderBlock.Header> headers) {
    String code = find(headers, "grpc-status");
    if (code == null) {
      String http = find(headers, ":status");
      return (http == null ? Status.INTERNAL : ofHttp(http))
          .withDescription("the response is not gRPC: HTTP status " + http);
    }
    Status status;
    try {
      status = Status.fromCodeValue(Integer.parseInt(code));
    } catch (NumberFormatException e) {
      status = Status.UNKNOWN;
    }
    String message = find(headers, "grpc-message");
    return message == null ? status : status.withDescription(decoded(message));
  }

  /// Which code stands for an answer of something that knows no gRPC, as gRPC has it.
  private static Status ofHttp(String status) {
    return switch (status) {
      case "400" -> Status.INTERNAL;
      case "401" -> Status.UNAUTHENTICATED;
      case "403" -> Status.PERMISSION_DENIED;
      case "404" -> Status.UNIMPLEMENTED;
      case "429", "502", "503", "504" -> Status.UNAVAILABLE;
      default -> Status.UNKNOWN;
    };
  }

  private static @Nullable String find(List<HeaderBlock.Header> headers, String name) {
    return headers.stream()
        .filter(header -> header.name().equals(name))
        .map(HeaderBlock.Header::text)
        .findFirst()
        .orElse(null);
  }

  /// What is not plain ASCII stands there as `%` and two digits a byte.
  private static String decoded(String message) {
    if (message.indexOf('%') < 0) {
      return message;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int at = 0; at < message.length(); at++) {
      char next = message.charAt(at);
      int high = at + 2 < message.length() ? Character.digit(message.charAt(at + 1), 16) : -1;
      int low = high < 0 ? -1 : Character.digit(message.charAt(at + 2), 16);
      if (next == '%' && low >= 0) {
        bytes.write(high << 4 | low);
        at += 2;
      } else {
        bytes.write(next);
      }
    }
    return bytes.toString(UTF_8);
  }
}

package dev.etcdj.server.transport.http;

import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects a body up to the route's bound, then calls its handler.
final class CollectedBody implements Route.Body {
  private static final Logger log = LoggerFactory.getLogger(CollectedBody.class);

  private final Route.Exchange exchange;
  private final SocketAddress client;
  private final HttpRequest head;
  private final String path;
  private final int maxBytes;
  private final Route.Handler handler;
  private byte[] bytes = new byte[0];
  private int length;

  CollectedBody(
      Route.Exchange exchange,
      SocketAddress client,
      HttpRequest head,
      String path,
      int maxBytes,
      Route.Handler handler) {
    this.exchange = exchange;
    this.client = client;
    this.head = head;
    this.path = path;
    this.maxBytes = maxBytes;
    this.handler = handler;
  }

  @Override
  public void content(HttpContent piece) {
    int more = piece.content().readableBytes();
    if (more > maxBytes - length) {
      exchange.reply(HttpReply.error(413, "http: request body too large").closing());
      return;
    }
    if (more > bytes.length - length) {
      long grown = Math.max(length + more, Math.min(2L * length, maxBytes));
      bytes = Arrays.copyOf(bytes, (int) grown);
    }
    piece.content().readBytes(bytes, length, more);
    length += more;
    if (piece instanceof LastHttpContent) {
      call();
    } else {
      exchange.read();
    }
  }

  /// Calls the handler with what has been collected.
  void call() {
    int mark = head.uri().indexOf('?');
    String query = mark < 0 ? "" : head.uri().substring(mark + 1);
    HttpCall call =
        new HttpCall(
            head.method().name(),
            path,
            query,
            head.headers(),
            length == bytes.length ? bytes : Arrays.copyOf(bytes, length),
            client);
    CompletableFuture<HttpReply> answer;
    try {
      answer = handler.handle(call);
    } catch (RuntimeException failure) {
      answer = CompletableFuture.failedFuture(failure);
    }
    answer.whenComplete(
        (reply, failure) -> {
          if (failure != null || reply == null) {
            log.warn("an HTTP request failed, path={}", path, failure);
            exchange.reply(HttpReply.error(500, "Internal Server Error"));
          } else {
            exchange.reply(reply);
          }
        });
  }

  @Override
  public void aborted() {}
}

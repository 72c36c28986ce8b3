package dev.etcdj.server.transport.http;

import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;

/// Reads a body to its end, then gives an answer that does not depend on it. After 256 KiB the
/// answer comes at once, and the connection closes.
final class DiscardedBody implements Route.Body {
  private static final int MAX_DISCARDED_BYTES = 256 << 10;

  private final Route.Exchange exchange;
  private final Runnable answer;
  private int discarded;

  DiscardedBody(Route.Exchange exchange, Runnable answer) {
    this.exchange = exchange;
    this.answer = answer;
  }

  @Override
  public void content(HttpContent piece) {
    discarded += piece.content().readableBytes();
    if (piece instanceof LastHttpContent || discarded > MAX_DISCARDED_BYTES) {
      answer.run();
    } else {
      exchange.read();
    }
  }

  @Override
  public void aborted() {}
}

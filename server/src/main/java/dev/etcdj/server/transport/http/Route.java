package dev.etcdj.server.transport.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;

/// What serves a path. Called on event loops: nothing here blocks.
public sealed interface Route {
  /// Serves requests whose bodies are small enough to be held.
  ///
  /// @param maxBodyBytes a longer body gets status 413. With 0 the handler reads no body, and one
  ///     that a client sends anyway is discarded
  record Buffered(int maxBodyBytes, Handler handler) implements Route {}

  /// Serves requests piece by piece as they arrive.
  record Streamed(Opener opener) implements Route {}

  /// Answers one request. A failed future is answered with status 500.
  @FunctionalInterface
  interface Handler {
    CompletableFuture<HttpReply> handle(HttpCall call);
  }

  /// Begins a streamed request.
  @FunctionalInterface
  interface Opener {
    Body open(HttpExchange exchange, HttpRequest head);
  }

  /// Takes the body of a streamed request. The first piece comes by itself; after each one the
  /// body asks for the next with [Exchange#read]; that is its flow control.
  interface Body {
    /// One piece, released by the caller on return.
    void content(HttpContent piece);

    /// The transport holds `bytes` of a piece that is not whole yet, as of a WebSocket's frame.
    ///
    /// @return false if it must not read on before the next [Exchange#read]
    default boolean buffered(int bytes) {
      return true;
    }

    /// The connection went away before the answer, or in the middle of it.
    void aborted();
  }

  /// An answer in parts. Event loop only.
  interface Answer {
    /// Writes one chunk or WebSocket frame, or the next bytes of the one that [#beginUnit] began.
    void write(byte[] part);

    /// Makes one chunk or WebSocket frame of the next parts, which have exactly `bytes` together.
    void beginUnit(long bytes);

    /// What was written and is not sent yet.
    int unsentBytes();

    /// There is no more.
    void end();

    /// Ends the connection, so that the client does not take the answer for whole.
    void abort();
  }

  /// The connection a streamed request came in on, until it is answered.
  interface Exchange {
    /// Asks for the next piece of the body. Any thread.
    void read();

    /// Answers and goes on to the next request. What is left of the body makes the connection
    /// close instead, and so does an answer that has begun in parts. Any thread.
    default void reply(HttpReply reply) {
      reply(reply, () -> {});
    }

    /// As [#reply(HttpReply)]; `sent` runs on the event loop once nothing of the answer is held
    /// here any more.
    void reply(HttpReply reply, Runnable sent);

    /// Begins an answer that is sent in parts, while the rest of the request may still come in.
    /// Event loop only.
    ///
    /// @param head status and headers; its body is not looked at
    /// @param room runs on the event loop after each part that was sent
    Answer begin(HttpReply head, Runnable room);

    /// Has the client's going away noticed although nothing more of the request is to come. For
    /// answers that take their time. Event loop only.
    void awaitEnd();

    /// Closes the connection of a client that does not read. Any thread.
    void disconnect();

    /// The address at the other end.
    SocketAddress client();

    /// A body that is read to its end, within bounds, and then answered so: a client that is
    /// still sending would miss an answer given at once. Returned from [Opener#open].
    Body discardThen(HttpReply reply);
  }

  /// The same over HTTP/1.1 itself, where a request has an end, and the connection can become
  /// something else.
  interface HttpExchange extends Exchange {
    /// A body that is collected up to `maxBytes` and then served like a buffered request.
    /// Returned from [Opener#open].
    Body collectThen(HttpRequest head, int maxBytes, Handler handler);

    /// The channel, for a request that turns the connection into something else; then neither
    /// [#read] nor [#reply] may be called. Event loop only.
    ChannelHandlerContext takeOver();
  }
}

package dev.etcdj.server.consensus.peer;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes HTTP/1.1 requests to peer URLs. Connections are kept for a short while and used again;
/// redirects are not followed. Any thread; callbacks come on event loops.
///
/// A request that may have arrived is not sent again, unless it is a GET or is made through
/// [#repeatable]. A call that fails therefore has an unknown outcome.
///
/// At most [#MAX_IDLE] idle connections are kept per URL. There is no bound on calls in
/// flight here: every caller has its own.
public final class PeerClient {
  static final int MAX_IDLE = 4;
  // Below the 5 s after which a peer closes an idle connection, and above the interval of the
  // prober, which would otherwise need a TLS handshake for each probe.
  static final long MAX_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(4_500);

  private final Dialer dialer;
  private final UrlOrder order;
  private final Map<URI, Deque<ClientConnection>> idle;
  private final boolean repeatsPosts;

  /// A client on connections of this dialer.
  public PeerClient(Dialer dialer) {
    this(dialer, new UrlOrder(), new HashMap<>(), false);
  }

  private PeerClient(
      Dialer dialer, UrlOrder order, Map<URI, Deque<ClientConnection>> idle, boolean repeatsPosts) {
    this.dialer = dialer;
    this.order = order;
    this.idle = idle;
    this.repeatsPosts = repeatsPosts;
  }

  /// Returns a client on the same connections, for requests that do no harm when they arrive twice.
  PeerClient repeatable() {
    return new PeerClient(dialer, order, idle, true);
  }

  /// An answer: whatever status came.
  public record Response(int status, HttpHeaders headers, byte[] body) {}

  /// Requests `path` below `base`.
  ///
  /// @param body empty for none
  /// @param contentType of the body, empty for none
  /// @param timeoutNanos from now to the end of the answer; 0 for none
  /// @param maxResponseBytes a longer answer fails the call
  /// @return the answer; fails with an I/O or timeout exception when there is none
  public CompletableFuture<Response> call(
      URI base,
      String method,
      String path,
      byte[] body,
      String contentType,
      long timeoutNanos,
      int maxResponseBytes) {
    return call(
        base,
        method,
        path,
        body,
        headers -> {
          if (!contentType.isEmpty()) {
            headers.set(HttpHeaderNames.CONTENT_TYPE, contentType);
          }
        },
        timeoutNanos,
        maxResponseBytes);
  }

  /// As the shorter form, with headers set by the caller.
  public CompletableFuture<Response> call(
      URI base,
      String method,
      String path,
      byte[] body,
      Consumer<HttpHeaders> headers,
      long timeoutNanos,
      int maxResponseBytes) {
    return new Call(method, path, body, headers, timeoutNanos, maxResponseBytes)
        .start(List.of(base));
  }

  /// Requests `path` of a member, at any of its URLs. The request is sent on the first connection
  /// that is established. If that connection breaks, later calls prefer the other URLs.
  public CompletableFuture<Response> call(
      List<String> peerUrls,
      String method,
      String path,
      byte[] body,
      Consumer<HttpHeaders> headers,
      long timeoutNanos,
      int maxResponseBytes) {
    if (peerUrls.isEmpty()) {
      return CompletableFuture.failedFuture(new IOException("the member has no peer URL"));
    }
    return new Call(method, path, body, headers, timeoutNanos, maxResponseBytes)
        .start(order.sort(peerUrls.stream().map(URI::create).toList()));
  }

  UrlOrder order() {
    return order;
  }

  private @Nullable ClientConnection takeIdle(URI base) {
    synchronized (idle) {
      Deque<ClientConnection> waiting = idle.get(base);
      while (waiting != null && !waiting.isEmpty()) {
        ClientConnection candidate = waiting.removeLast();
        if (candidate.isOpen()) {
          return candidate;
        }
      }
      return null;
    }
  }

  /// Takes a connection back after a call; false when there are enough.
  private boolean giveBack(URI base, ClientConnection connection) {
    synchronized (idle) {
      Deque<ClientConnection> waiting = idle.computeIfAbsent(base, any -> new ArrayDeque<>());
      if (waiting.size() >= MAX_IDLE) {
        return false;
      }
      waiting.addLast(connection);
      return true;
    }
  }

  private void forget(URI base, ClientConnection connection) {
    synchronized (idle) {
      Deque<ClientConnection> waiting = idle.get(base);
      if (waiting != null) {
        waiting.remove(connection);
        if (waiting.isEmpty()) {
          idle.remove(base);
        }
      }
    }
  }

  /// One request. If it is repeatable, it is sent again when its connection breaks: the peer may
  /// have closed a kept connection meanwhile, and a proxy may accept connections for a URL that is
  /// dead.
  private final class Call {
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final String method;
    private final String path;
    private final byte[] body;
    private final Consumer<HttpHeaders> headers;
    private final long timeoutNanos;
    private final int maxResponseBytes;

    /// Completes just before the call fails for its timeout.
    private final CompletableFuture<Void> expired = new CompletableFuture<>();

    Call(
        String method,
        String path,
        byte[] body,
        Consumer<HttpHeaders> headers,
        long timeoutNanos,
        int maxResponseBytes) {
      this.method = method;
      this.path = path;
      this.body = body;
      this.headers = headers;
      this.timeoutNanos = timeoutNanos;
      this.maxResponseBytes = maxResponseBytes;
    }

    CompletableFuture<Response> start(List<URI> urls) {
      URI first = urls.getFirst();
      ClientConnection kept = takeIdle(first);
      if (kept != null) {
        send(kept, true, first, urls);
      } else {
        dial(urls);
      }
      if (timeoutNanos > 0) {
        var timer =
            dialer.nextLoop().schedule(() -> expire(first), timeoutNanos, TimeUnit.NANOSECONDS);
        result.whenComplete((_, _) -> timer.cancel(false));
      }
      return result;
    }

    private void expire(URI url) {
      expired.complete(null);
      result.completeExceptionally(new TimeoutException(method + " " + url + path + " timed out"));
    }

    private void dial(List<URI> urls) {
      CompletableFuture<Channel> dialed =
          dialer.dial(
              urls,
              dialer.nextLoop(),
              timeoutNanos > 0 ? timeoutNanos : Long.MAX_VALUE,
              channel -> connected(channel, urls));
      dialed.whenComplete(
          (_, failure) -> {
            if (failure != null && !expired.isDone()) {
              result.completeExceptionally(failure);
            }
          });
      expired.thenRun(() -> dialed.cancel(false));
    }

    private void connected(Channel channel, List<URI> urls) {
      URI url = Dialer.urlOf(channel);
      urls.subList(0, urls.indexOf(url)).forEach(order::failed);
      ClientConnection connection =
          new ClientConnection(used -> giveBack(url, used), closed -> forget(url, closed));
      connection.setUp(channel);
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      if (tls == null) {
        send(connection, false, url, urls);
      } else {
        sendAfter(tls.handshakeFuture(), connection, url, urls);
      }
    }

    /// A handshake outlives the call's timeout and serves the next call. Otherwise members that are
    /// short of CPU would spend it on handshakes that never finish.
    private void sendAfter(
        Future<Channel> handshake, ClientConnection connection, URI url, List<URI> urls) {
      expired.thenRun(
          () -> {
            if (!handshake.isDone()) {
              order.failed(url);
            }
          });
      handshake.addListener(
          done -> {
            if (!done.isSuccess()) {
              if (!expired.isDone()) {
                retry(url, false, urls, done.cause());
              }
            } else if (expired.isDone()) {
              connection.becomeIdle();
            } else {
              send(connection, false, url, urls);
            }
          });
    }

    private void send(ClientConnection connection, boolean kept, URI url, List<URI> urls) {
      CompletableFuture<Response> sent = connection.send(request(url), maxResponseBytes);
      expired.thenRun(
          () -> {
            if (!sent.isDone()) {
              order.failed(url);
              connection.close();
            }
          });
      sent.whenComplete(
          (response, failure) -> {
            if (failure == null) {
              if (response.status() >= 500) {
                order.failed(url); // A proxy may have responded for a URL that is dead.
              }
              result.complete(response);
            } else if (!expired.isDone()) {
              retry(url, kept, urls, failure);
            }
          });
    }

    private void retry(URI broken, boolean kept, List<URI> urls, Throwable failure) {
      boolean mayResend = isRepeatable() || failure instanceof ClientConnection.NotSent;
      if (mayResend && kept) {
        dial(urls);
        return;
      }
      order.failed(broken);
      List<URI> others = urls.stream().filter(url -> !url.equals(broken)).toList();
      if (!mayResend || others.isEmpty()) {
        result.completeExceptionally(failure);
      } else {
        dial(others);
      }
    }

    private boolean isRepeatable() {
      return repeatsPosts || method.equals("GET");
    }

    private FullHttpRequest request(URI url) {
      DefaultFullHttpRequest request =
          new DefaultFullHttpRequest(
              HttpVersion.HTTP_1_1, HttpMethod.valueOf(method), path, Unpooled.wrappedBuffer(body));
      request.headers().set(HttpHeaderNames.HOST, Dialer.hostHeader(url));
      if (body.length > 0 || method.equals("POST")) {
        request.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
      }
      headers.accept(request.headers());
      return request;
    }
  }
}

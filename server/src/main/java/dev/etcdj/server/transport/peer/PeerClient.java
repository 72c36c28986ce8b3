package dev.etcdj.server.transport.peer;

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
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes HTTP/1.1 requests to peer URLs. Redirects are not followed. Any thread; callbacks come on
/// event loops.
///
/// A request that may have arrived is not sent again, unless it is a GET or is made through
/// [#repeatable]. A call that fails therefore has an unknown outcome.
///
/// Calls wait in [CallQueues] for their turn, and [IdleConnections] keeps the connections between
/// them.
public final class PeerClient {
  /// A leader that takes no batches, such as etcd, gets one request here for each keepalive.
  private static final String SINGLE_KEEPALIVE_PATH = "/leases";

  private final Dialer dialer;
  private final UrlOrder order;
  private final CallQueues queues;
  private final IdleConnections idle;
  private final boolean repeatsPosts;
  private final boolean secondQueue;
  private final Runnable onSent;

  /// A client on connections of this dialer.
  public PeerClient(Dialer dialer) {
    this(dialer, IdleConnections.PROBE_AFTER_NANOS);
  }

  PeerClient(Dialer dialer, long probeAfterNanos) {
    this.dialer = dialer;
    this.order = new UrlOrder();
    this.queues = new CallQueues(dialer.nextLoop(), System::nanoTime);
    this.idle = new IdleConnections(probeAfterNanos, queues::dispatch);
    this.repeatsPosts = false;
    this.secondQueue = false;
    this.onSent = () -> {};
  }

  private PeerClient(
      PeerClient shared, boolean repeatsPosts, boolean secondQueue, Runnable onSent) {
    this.dialer = shared.dialer;
    this.order = shared.order;
    this.queues = shared.queues;
    this.idle = shared.idle;
    this.repeatsPosts = repeatsPosts;
    this.secondQueue = secondQueue;
    this.onSent = onSent;
  }

  /// Returns a client on the same connections, for requests that do no harm when they arrive twice.
  PeerClient repeatable() {
    return new PeerClient(this, true, secondQueue, onSent);
  }

  /// See `PeerCalls.inSecondQueue`.
  PeerClient inSecondQueue() {
    return new PeerClient(this, repeatsPosts, true, onSent);
  }

  /// See `PeerCalls.whenSent`.
  PeerClient whenSent(Runnable onSent) {
    return new PeerClient(this, repeatsPosts, secondQueue, onSent);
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
    return new Call(List.of(base), method, path, body, headers, timeoutNanos, maxResponseBytes)
        .submit();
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
    List<URI> urls = peerUrls.stream().map(URI::create).toList();
    return new Call(urls, method, path, body, headers, timeoutNanos, maxResponseBytes).submit();
  }

  UrlOrder order() {
    return order;
  }

  /// One request. If it is repeatable, it is sent again when its connection breaks: the peer may
  /// have closed a kept connection meanwhile, and a proxy may accept connections for a URL that is
  /// dead. It runs on the loop of the queues, as all connections of this client do.
  private final class Call implements CallQueues.Queued {
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final List<URI> urls;
    private final CallQueues.Kind kind;
    private final String method;
    private final String path;
    private final byte[] body;
    private final Consumer<HttpHeaders> headers;
    private final long timeoutNanos;
    private final int maxResponseBytes;

    /// Completes just before the call fails for its timeout.
    private final CompletableFuture<Void> expired = new CompletableFuture<>();

    private @Nullable ScheduledFuture<?> timer;

    /// How long it was queued.
    private long waitedNanos;

    /// Whether it has left the waiting calls.
    private boolean started;

    Call(
        List<URI> urls,
        String method,
        String path,
        byte[] body,
        Consumer<HttpHeaders> headers,
        long timeoutNanos,
        int maxResponseBytes) {
      this.urls = order.sort(urls);
      this.kind = new CallQueues.Kind(this.urls.getFirst(), path, secondQueue);
      this.method = method;
      this.path = path;
      this.body = body;
      this.headers = headers;
      this.timeoutNanos = timeoutNanos;
      this.maxResponseBytes = maxResponseBytes;
    }

    CompletableFuture<Response> submit() {
      queues.loop.execute(this::enqueue);
      return result;
    }

    private void enqueue() {
      if (timeoutNanos > 0) {
        timer = queues.loop.schedule(this::expire, timeoutNanos, TimeUnit.NANOSECONDS);
      }
      result.whenComplete((_, _) -> leave());
      queues.add(this);
    }

    private void leave() {
      if (timer != null) {
        timer.cancel(false);
      }
      queues.remove(this);
    }

    @Override
    public CallQueues.Kind kind() {
      return kind;
    }

    @Override
    public boolean sendOnIdleConnection() {
      // The first URL may have failed while this call was waiting. If it keeps its Raft stream but
      // takes no new connections, it stays first, and the dials end at another URL.
      return sendOnIdleConnection(order.sort(urls).getFirst())
          || sendOnIdleConnection(order.leastRecentlyFailed(urls));
    }

    private boolean sendOnIdleConnection(URI url) {
      ClientConnection kept = idle.take(url);
      if (kept != null) {
        send(kept, true, url, urls);
      }
      return kept != null;
    }

    @Override
    public CompletableFuture<?> dial() {
      BooleanSupplier wanted = () -> !started && !result.isDone();
      CompletableFuture<Void> probed = idle.staleProbed(urls);
      if (probed.isDone()) {
        return dial(urls, wanted);
      }
      // This task runs after the one that gives the probed connections to the waiting calls.
      return probed.thenComposeAsync(
          _ -> wanted.getAsBoolean() ? dial(urls, wanted) : probed, queues.loop);
    }

    private void expire() {
      expired.complete(null);
      result.completeExceptionally(
          new TimeoutException(method + " " + kind.url() + path + " timed out"));
    }

    /// A handshake outlives the call's timeout and serves the next call. Otherwise members that are
    /// short of CPU would spend it on handshakes that never finish.
    ///
    /// @param wanted whether the call still needs the connection
    /// @return completes when the handshake is over, or the attempt has failed
    private CompletableFuture<Void> dial(List<URI> at, BooleanSupplier wanted) {
      CompletableFuture<Void> over = new CompletableFuture<>();
      CompletableFuture<Channel> dialed =
          dialer.dial(
              at,
              queues.loop,
              timeoutNanos > 0 ? timeoutNanos : Long.MAX_VALUE,
              channel -> connected(channel, at, wanted, over));
      dialed.whenComplete(
          (_, failure) -> {
            if (failure != null) {
              if (wanted.getAsBoolean()) {
                result.completeExceptionally(failure);
              }
              over.complete(null);
            }
          });
      return over;
    }

    private void connected(
        Channel channel, List<URI> at, BooleanSupplier wanted, CompletableFuture<Void> over) {
      URI url = Dialer.urlOf(channel);
      at.subList(0, at.indexOf(url)).forEach(order::failed);
      ClientConnection connection = new ClientConnection(closed -> idle.remove(url, closed));
      connection.setUp(channel);
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      Future<?> handshake = tls == null ? channel.newSucceededFuture() : tls.handshakeFuture();
      expired.thenRun(
          () -> {
            if (!handshake.isDone()) {
              order.failed(url);
            }
          });
      handshake.addListener(
          done -> {
            if (!wanted.getAsBoolean()) {
              if (done.isSuccess()) {
                keep(url, connection);
              }
            } else if (done.isSuccess()) {
              send(connection, false, url, at);
            } else {
              retry(url, false, at, done.cause());
            }
            over.complete(null);
          });
    }

    private void keep(URI url, ClientConnection connection) {
      connection.servesKeepalives |= path.equals(SINGLE_KEEPALIVE_PATH);
      idle.add(url, connection);
    }

    private void start() {
      if (!started) {
        started = true;
        waitedNanos = timer == null ? 0 : timeoutNanos - timer.getDelay(TimeUnit.NANOSECONDS);
        queues.sent(this);
        onSent.run();
      }
    }

    private void send(ClientConnection connection, boolean kept, URI url, List<URI> at) {
      start();
      CompletableFuture<Response> sent;
      try {
        sent = connection.send(request(url), maxResponseBytes);
      } catch (IllegalArgumentException badHeader) {
        keep(url, connection);
        result.completeExceptionally(badHeader);
        return;
      }
      expired.thenRun(
          () -> {
            if (!sent.isDone()) {
              order.failed(url);
              var _ = idle.probeAll(url);
              // The peer gets the whole timeout. Otherwise a backlog would close every connection.
              var closing = connection.after(waitedNanos, connection::close);
              sent.whenComplete((_, _) -> closing.cancel(false));
            }
          });
      sent.whenComplete(
          (response, failure) -> {
            if (failure == null) {
              keep(url, connection);
              if (response.status() >= 500) {
                order.failed(url); // A proxy may have responded for a URL that is dead.
              }
              result.complete(response);
            } else if (!expired.isDone()) {
              retry(url, kept, at, failure);
            }
          });
    }

    private void retry(URI broken, boolean kept, List<URI> at, Throwable failure) {
      start();
      boolean mayResend = isRepeatable() || failure instanceof ClientConnection.NotSent;
      if (mayResend && kept) {
        var _ = dial(at, () -> !expired.isDone());
        return;
      }
      order.failed(broken);
      List<URI> others = at.stream().filter(url -> !url.equals(broken)).toList();
      if (!mayResend || others.isEmpty()) {
        result.completeExceptionally(failure);
      } else {
        var _ = dial(others, () -> !expired.isDone());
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

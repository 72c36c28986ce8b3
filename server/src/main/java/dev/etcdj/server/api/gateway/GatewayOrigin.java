package dev.etcdj.server.api.gateway;

import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.transport.http.Route;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What the headers of an HTTP request say about its caller, as the metadata of a gRPC call would.
final class GatewayOrigin implements CallOrigin {
  private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,8})([HMSmun])");
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final String METADATA = "Grpc-Metadata-";

  private final HttpHeaders headers;
  private final Route.Exchange exchange;
  private final CallLoop loop = CallLoop.current(this::disconnect);
  private @Nullable ScheduledFuture<?> deadline;
  private @Nullable ScheduledFuture<?> silence;
  private long sentParts;

  GatewayOrigin(HttpHeaders headers, Route.Exchange exchange) {
    this.headers = headers;
    this.exchange = exchange;
  }

  /// Runs `tooLate` when the caller does not wait any longer, if he has said how long he does.
  ///
  /// @throws EtcdException when what he has said is no time
  void startDeadline(Runnable tooLate) {
    String text = headers.get("Grpc-Timeout");
    if (text == null) {
      return;
    }
    Matcher timeout = TIMEOUT.matcher(text);
    if (!timeout.matches()) {
      throw GatewayErrors.invalid("invalid grpc-timeout: " + text);
    }
    TimeUnit unit =
        switch (timeout.group(2)) {
          case "H" -> TimeUnit.HOURS;
          case "M" -> TimeUnit.MINUTES;
          case "S" -> TimeUnit.SECONDS;
          case "m" -> TimeUnit.MILLISECONDS;
          case "u" -> TimeUnit.MICROSECONDS;
          default -> TimeUnit.NANOSECONDS;
        };
    long nanos = unit.toNanos(Long.parseLong(timeout.group(1)));
    if (nanos > 0) {
      deadline = loop.schedule(tooLate, nanos);
    }
  }

  /// Ends `call` unless its client sends more within ten seconds. Otherwise half a request could
  /// hold its memory for as long as the connection lasts.
  ///
  /// @param awaitsRest whether a long request is incomplete; if not, the client may be silent
  void limitSilence(Call call, boolean awaitsRest) {
    if (silence != null) {
      silence.cancel(false);
    }
    silence =
        awaitsRest && !call.hasEnded()
            ? loop.schedule(() -> call.fail(GatewayErrors.silent()), SILENCE_NANOS)
            : null;
  }

  /// The length of the body, or `Integer.MAX_VALUE` if the client has not announced it.
  int contentLength() {
    return exchange instanceof WebSocketExchange || headers.contains("Transfer-Encoding")
        ? Integer.MAX_VALUE
        : headers.getInt("Content-Length", Integer.MAX_VALUE);
  }

  /// A part of the response has reached the socket.
  void partSent() {
    sentParts++;
  }

  @Override
  public long sendProgress() {
    return sentParts;
  }

  /// The call has ended.
  void cancelDeadline() {
    if (silence != null) {
      silence.cancel(false);
    }
    Future<?> running = deadline;
    if (running != null) {
      running.cancel(false);
    }
  }

  @Override
  public Caller caller() {
    String token = headers.get(METADATA + "token");
    if (token == null) {
      token = headers.get("Authorization");
    }
    if (token == null) {
      token = headers.get(METADATA + "authorization");
    }
    return new Caller(token, null, exchange.client());
  }

  @Override
  public boolean requiresLeader() {
    return "true".equals(headers.get(METADATA + "hasleader"));
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    String version = headers.get(METADATA + "client-api-version");
    return version == null ? null : version.getBytes(StandardCharsets.ISO_8859_1);
  }

  @Override
  public void disconnect() {
    exchange.disconnect();
  }

  /// Clients of a Unix socket all have the same address.
  @Override
  public Object connection() {
    return exchange.client() instanceof InetSocketAddress address ? address : exchange;
  }

  @Override
  public CallLoop loop() {
    return loop;
  }
}

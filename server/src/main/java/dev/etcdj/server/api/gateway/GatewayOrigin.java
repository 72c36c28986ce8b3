package dev.etcdj.server.api.gateway;

import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.transport.grpcnetty.KeptHeaders;
import dev.etcdj.server.transport.http.Route;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What the headers of an HTTP request say about its caller, as the metadata of a gRPC call would.
/// It keeps only the values that it needs, within the limits of [KeptHeaders].
final class GatewayOrigin implements CallOrigin {
  private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,8})([HMSmun])");
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final String METADATA = "Grpc-Metadata-";

  private final @Nullable String token;
  private final @Nullable String timeout;
  private final byte @Nullable [] clientApiVersion;
  private final boolean requiresLeader;
  private final int contentLength;
  private final Route.Exchange exchange;
  private final CallLoop loop = CallLoop.current(this::disconnect);
  private @Nullable ScheduledFuture<?> deadline;
  private @Nullable ScheduledFuture<?> silence;
  private long sentParts;

  GatewayOrigin(HttpHeaders headers, Route.Exchange exchange) {
    this.exchange = exchange;
    this.token = token(headers);
    String time = headers.get("Grpc-Timeout");
    this.timeout =
        time == null
            ? null
            : time.substring(0, Math.min(time.length(), KeptHeaders.MAX_VALUE_BYTES));
    String version = headers.get(METADATA + "client-api-version");
    this.clientApiVersion = version == null ? null : KeptHeaders.bounded(version);
    this.requiresLeader = "true".equals(headers.get(METADATA + "hasleader"));
    this.contentLength =
        exchange instanceof WebSocketExchange || headers.contains("Transfer-Encoding")
            ? Integer.MAX_VALUE
            : headers.getInt("Content-Length", Integer.MAX_VALUE);
  }

  private static @Nullable String token(HttpHeaders headers) {
    String token = headers.get(METADATA + "token");
    if (token == null) {
      token = headers.get("Authorization");
    }
    return token == null ? headers.get(METADATA + "authorization") : token;
  }

  /// Runs `tooLate` when the caller does not wait any longer, if he has said how long he does.
  ///
  /// @throws EtcdException when what he has said is no time
  void startDeadline(Runnable tooLate) {
    if (timeout == null) {
      return;
    }
    Matcher parts = TIMEOUT.matcher(timeout);
    if (!parts.matches()) {
      throw GatewayErrors.invalid("invalid grpc-timeout: " + timeout);
    }
    TimeUnit unit =
        switch (parts.group(2)) {
          case "H" -> TimeUnit.HOURS;
          case "M" -> TimeUnit.MINUTES;
          case "S" -> TimeUnit.SECONDS;
          case "m" -> TimeUnit.MILLISECONDS;
          case "u" -> TimeUnit.MICROSECONDS;
          default -> TimeUnit.NANOSECONDS;
        };
    long nanos = unit.toNanos(Long.parseLong(parts.group(1)));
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
    return contentLength;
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
    return new Caller(token, null, exchange.client());
  }

  @Override
  public boolean requiresLeader() {
    return requiresLeader;
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return clientApiVersion;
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

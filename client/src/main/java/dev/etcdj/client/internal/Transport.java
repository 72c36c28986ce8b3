package dev.etcdj.client.internal;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.TokenSource;
import dev.etcdj.client.transport.UserPassword;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/// The connections to a cluster, and what every call carries besides its request.
///
/// A call waits for a connection as long as its deadline allows.
/// Thread: safe. Callbacks run on the connections' own threads and must not block.
public final class Transport implements AutoCloseable {
  private static final String API_VERSION = "3.7.5";

  /// How connections are made.
  ///
  /// @param connectTimeout for one attempt
  /// @param tls null: plain text unless an endpoint asks for TLS
  public record Options(
      Duration connectTimeout,
      Pings pings,
      MessageLimits limits,
      @Nullable TlsOptions tls,
      TokenSource tokens,
      List<CallObserver> observers) {}

  private final Options options;
  private final GrpcCarrier carrier;
  private final Channel intercepted;
  private final @Nullable PasswordLogin login;
  private final OwnDeletions ownDeletions = new OwnDeletions();

  private Transport(Options options, GrpcCarrier carrier, @Nullable PasswordLogin login) {
    this.login = login;
    this.options = options;
    this.carrier = carrier;
    this.intercepted =
        ClientInterceptors.intercept(
            carrier.channel(), new Credentials(login == null ? options.tokens() : login));
  }

  /// Prepares connections; none is made before the first call.
  ///
  /// @throws IllegalArgumentException for a malformed endpoint
  /// @throws java.io.UncheckedIOException when a TLS file cannot be read
  public static Transport open(List<String> endpoints, Options options) {
    return new Transport(options, carrier(endpoints, options), null);
  }

  private static GrpcCarrier carrier(List<String> endpoints, Options options) {
    if (endpoints.stream()
        .allMatch(endpoint -> endpoint.startsWith(LocalResolverProvider.PREFIX))) {
      return GrpcCarrier.local(endpoints, options);
    }
    List<Endpoint> parsed = endpoints.stream().map(Endpoint::parse).toList();
    return GrpcCarrier.open(parsed, options, tls(parsed, options.tls));
  }

  private static @Nullable TlsOptions tls(List<Endpoint> endpoints, @Nullable TlsOptions given) {
    boolean asked = endpoints.stream().anyMatch(e -> e.tls() == Endpoint.Tls.ON);
    boolean plain = endpoints.stream().anyMatch(e -> e.tls() == Endpoint.Tls.OFF);
    if (asked) {
      return given == null ? TlsOptions.SYSTEM : given;
    }
    return plain ? null : given;
  }

  /// Connections with the same options to one endpoint alone; the caller closes them.
  public Transport to(String endpoint) {
    return new Transport(options, carrier(List.of(endpoint), options), login);
  }

  /// The same connections, with calls made in the name of `user`.
  public Transport as(UserPassword user) {
    return new Transport(options, carrier, new PasswordLogin(this, user));
  }

  /// Sends calls with these settings over the carrier.
  public Calls calls(CallSettings settings) {
    return new Calls(this, intercepted, settings, false);
  }

  /// A single thread: for timers, and for state that must have one owner.
  public ScheduledExecutorService scheduler() {
    return carrier.scheduler();
  }

  /// Whether the connections were closed for good.
  public boolean closed() {
    return carrier.isClosed();
  }

  /// Returns whether a call that one member refuses can go to another address.
  public boolean hasAlternatives() {
    return carrier.addresses() > 1;
  }

  /// Replaces the URLs that are used beside the configured endpoints. It ignores those whose scheme
  /// differs from that of the TCP connections.
  public void setMemberUrls(List<String> urls) {
    carrier.setMemberUrls(urls);
  }

  MessageLimits limits() {
    return options.limits;
  }

  List<CallObserver> observers() {
    return options.observers;
  }

  /// Returns the deletions of lock keys that were sent on these connections.
  public OwnDeletions ownDeletions() {
    return ownDeletions;
  }

  @Nullable PasswordLogin login() {
    return login;
  }

  /// A member could not serve a call, which is going to be made again.
  public void refused() {
    carrier.refused();
  }

  /// Cuts the connections; calls in flight end with CANCELED or UNAVAILABLE.
  @Override
  public void close() {
    carrier.close();
  }

  /// Adds what every request carries.
  private record Credentials(TokenSource tokens) implements ClientInterceptor {
    private static final Metadata.Key<String> TOKEN =
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> VERSION =
        Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
        Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions callOptions, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<>(
          next.newCall(method, callOptions)) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          headers.put(VERSION, API_VERSION);
          if (callOptions.getOption(Calls.REQUIRE_LEADER)) {
            headers.put(HAS_LEADER, "true");
          }
          String token = tokens.token();
          if (token != null) {
            headers.put(TOKEN, token);
          }
          super.start(listener, headers);
        }
      };
    }
  }
}

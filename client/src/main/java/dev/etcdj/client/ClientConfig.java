package dev.etcdj.client;

import static java.util.Objects.requireNonNull;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.TokenSource;
import dev.etcdj.client.transport.UserPassword;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The settings of a client. Create them with [#builder()]; [Builder] describes each setting and
/// its default.
///
/// ```java
/// ClientConfig config =
///     ClientConfig.builder()
///         .endpoints("https://etcd.example.com:2379")
///         .user("billing", password)
///         .build();
/// ```
///
/// Thread: immutable.
///
/// @param endpoints the members' client addresses; at least one
/// @param connectTimeout the timeout of one connection attempt
/// @param callTimeout the timeout of a unary call, including its retries; null for no timeout
/// @param pings the HTTP/2 pings that detect dead connections
/// @param limits the maximum message sizes
/// @param tls the TLS files; null if none are configured
/// @param tokens the source of auth tokens; used only if `user` is null
/// @param user the credentials to log in with; null if the client does not log in
/// @param observers the hooks for metrics and traces
/// @param followMembers the time between reads of the member list; null if it is not read
public record ClientConfig(
    List<String> endpoints,
    Duration connectTimeout,
    @Nullable Duration callTimeout,
    Pings pings,
    MessageLimits limits,
    @Nullable TlsOptions tls,
    TokenSource tokens,
    @Nullable UserPassword user,
    List<CallObserver> observers,
    @Nullable Duration followMembers) {

  /// Creates a configuration from all settings. Prefer [#builder()], which has defaults.
  ///
  /// @throws IllegalArgumentException if there is no endpoint, or `followMembers` is not positive
  public ClientConfig {
    endpoints = endpoints.stream().flatMap(ClientConfig::splitAtCommas).toList();
    observers = List.copyOf(observers);
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoints");
    }
    if (followMembers != null && !followMembers.isPositive()) {
      throw new IllegalArgumentException("followMembers must be positive: " + followMembers);
    }
  }

  private static Stream<String> splitAtCommas(String list) {
    if (!list.contains(",")) {
      return Stream.of(list);
    }
    // The name of a socket file may have commas, so only a scheme ends it.
    return Stream.of(list.split(",(?=\\s*(https?|unixs?):)", -1))
        .map(String::strip)
        .flatMap(
            part -> part.matches("unixs?:.*") ? Stream.of(part) : Stream.of(part.split(",", -1)))
        .map(String::strip)
        .filter(endpoint -> !endpoint.isEmpty());
  }

  /// Returns a builder with the default settings. Only the endpoints must be set.
  public static Builder builder() {
    return new Builder();
  }

  /// Returns a builder that starts with the settings of this configuration.
  public Builder toBuilder() {
    return new Builder(this);
  }

  /// Returns the default settings with these endpoints.
  public static ClientConfig to(List<String> endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /// Returns the default settings with these endpoints.
  public static ClientConfig to(String... endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /// Returns a copy with other endpoints; see [Builder#endpoints(List)].
  public ClientConfig withEndpoints(List<String> value) {
    return toBuilder().endpoints(value).build();
  }

  /// Returns a copy with another connect timeout; see [Builder#connectTimeout].
  public ClientConfig withConnectTimeout(Duration value) {
    return toBuilder().connectTimeout(value).build();
  }

  /// Returns a copy with another call timeout; see [Builder#callTimeout].
  public ClientConfig withCallTimeout(@Nullable Duration value) {
    return toBuilder().callTimeout(value).build();
  }

  /// Returns a copy with other ping settings; see [Builder#pings].
  public ClientConfig withPings(Pings value) {
    return toBuilder().pings(value).build();
  }

  /// Returns a copy with other message size limits; see [Builder#limits].
  public ClientConfig withLimits(MessageLimits value) {
    return toBuilder().limits(value).build();
  }

  /// Returns a copy with other TLS options; see [Builder#tls].
  public ClientConfig withTls(@Nullable TlsOptions value) {
    return toBuilder().tls(value).build();
  }

  /// Returns a copy with a token source and no user; see [Builder#tokens].
  public ClientConfig withTokens(TokenSource value) {
    return toBuilder().tokens(value).build();
  }

  /// Returns a copy with a user and no token source; see [Builder#user].
  public ClientConfig withUser(String name, String password) {
    return toBuilder().user(name, password).build();
  }

  /// Returns a copy with one more observer; see [Builder#addObserver].
  public ClientConfig withObserver(CallObserver value) {
    return toBuilder().addObserver(value).build();
  }

  /// Builds a [ClientConfig]. Changing a builder does not affect the configurations it has built.
  ///
  /// Thread: not safe.
  public static final class Builder {
    private List<String> endpoints = List.of();
    private Duration connectTimeout = Duration.ofSeconds(2);
    private @Nullable Duration callTimeout = Duration.ofSeconds(10);
    private Pings pings = Pings.DEFAULT;
    private MessageLimits limits = MessageLimits.DEFAULT;
    private @Nullable TlsOptions tls;
    private TokenSource tokens = TokenSource.none();
    private @Nullable UserPassword user;
    private final List<CallObserver> observers = new ArrayList<>();
    private @Nullable Duration followMembers;

    private Builder() {}

    private Builder(ClientConfig config) {
      endpoints = config.endpoints;
      connectTimeout = config.connectTimeout;
      callTimeout = config.callTimeout;
      pings = config.pings;
      limits = config.limits;
      tls = config.tls;
      tokens = config.tokens;
      user = config.user;
      observers.addAll(config.observers);
      followMembers = config.followMembers;
    }

    /// Sets the members' client addresses. [Client#open(ClientConfig)] rejects malformed ones. One
    /// string may hold several, separated by commas.
    ///
    /// - `host:port`, `http://host:port` or `https://host:port`: every address of the host
    /// - `https://_service._tcp.domain`: the targets of these SRV records
    /// - `unix://file` or `unixs://file`: a Unix domain socket, without or with TLS
    /// - `local://name`: an embedded member without sockets; cannot be mixed with the other forms
    public Builder endpoints(List<String> value) {
      endpoints = List.copyOf(requireNonNull(value, "endpoints"));
      return this;
    }

    /// Sets the members' client addresses; see [#endpoints(List)].
    public Builder endpoints(String... value) {
      return endpoints(List.of(value));
    }

    /// Makes the client read the member list when it opens and then at this interval. It uses the
    /// voters' advertised client URLs beside the configured endpoints, if they have the same
    /// scheme. This has no effect on a client without a TCP endpoint.
    ///
    /// @param interval null, the default, to use only the configured endpoints
    public Builder followMembers(@Nullable Duration interval) {
      followMembers = interval;
      return this;
    }

    /// Sets the timeout of one connection attempt; the default is 2 seconds. After a failed attempt
    /// the client tries again, and a call waits for a connection until its own timeout expires.
    public Builder connectTimeout(Duration value) {
      connectTimeout = requireNonNull(value, "connectTimeout");
      return this;
    }

    /// Sets the timeout of a unary call, including its login and retries; the default is 10
    /// seconds. It does not apply to watches, lease keepalives or snapshots.
    ///
    /// @param value null for no timeout
    public Builder callTimeout(@Nullable Duration value) {
      callTimeout = value;
      return this;
    }

    /// Sets the HTTP/2 pings that detect dead connections; the default is [Pings#DEFAULT].
    public Builder pings(Pings value) {
      pings = requireNonNull(value, "pings");
      return this;
    }

    /// Sets the maximum message sizes; the default is [MessageLimits#DEFAULT].
    public Builder limits(MessageLimits value) {
      limits = requireNonNull(value, "limits");
      return this;
    }

    /// Sets the CA and the client certificate, for `https` endpoints and for endpoints without a
    /// scheme. `http` endpoints use plain text, unless another endpoint is `https`.
    ///
    /// @param value null, the default, uses [TlsOptions#SYSTEM] for `https` endpoints and plain
    ///     text for endpoints without a scheme
    public Builder tls(@Nullable TlsOptions value) {
      tls = value;
      return this;
    }

    /// Makes the client log in before its first call, and again whenever a member rejects the
    /// token. This also works while authentication is disabled. It replaces [#tokens].
    public Builder user(String name, String password) {
      user = new UserPassword(requireNonNull(name, "name"), requireNonNull(password, "password"));
      tokens = TokenSource.none();
      return this;
    }

    /// Makes the client send auth tokens that your program supplies. It replaces [#user].
    public Builder tokens(TokenSource value) {
      tokens = requireNonNull(value, "tokens");
      user = null;
      return this;
    }

    /// Adds a hook for metrics or traces.
    public Builder addObserver(CallObserver value) {
      observers.add(requireNonNull(value, "observer"));
      return this;
    }

    /// Returns the configuration.
    ///
    /// @throws IllegalArgumentException if there is no endpoint, or `followMembers` is not positive
    public ClientConfig build() {
      return new ClientConfig(
          endpoints,
          connectTimeout,
          callTimeout,
          pings,
          limits,
          tls,
          tokens,
          user,
          observers,
          followMembers);
    }
  }
}

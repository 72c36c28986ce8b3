package dev.etcdj.client;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.Limits;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.TokenSource;
import dev.etcdj.client.transport.UserPassword;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Where the cluster is and how to talk to it. `to` gives the defaults, `with…` changes one.
///
/// ```java
/// ClientConfig config =
///     ClientConfig.to("https://etcd.example.com:2379").withUser("billing", password);
/// ```
///
/// @param endpoints `host:port`, `http://host:port` or `https://host:port`; at least one. A host
///     stands for all its addresses, `_service._tcp.domain` for the targets of its SRV records.
///     Embedded members without sockets have `local://name`, which mixes with no other form
/// @param connectTimeout for one connection attempt; a call waits on as long as its deadline allows
/// @param callTimeout for each unary call with all its retries; null: no limit
/// @param pings what finds dead connections
/// @param limits message sizes
/// @param tls for `https` endpoints, and for bare ones when set; null: plain text
/// @param tokens where the auth token comes from when there is no `user`
/// @param user who logs in; null: nobody
/// @param observers hooks for metrics and traces
/// @param quickStart for a program that ends after a call or two: one connection by a plain socket,
///     at one member at a time, since loading the other transport takes longer than such a program.
///     It takes the first address of a host, and neither SRV names nor `local://`
/// Thread: immutable.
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
    boolean quickStart) {

  /// Checks that there is an endpoint.
  public ClientConfig {
    endpoints = List.copyOf(endpoints);
    observers = List.copyOf(observers);
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoints");
    }
  }

  /// Has no user and no observers.
  ///
  /// @deprecated use [#to(List)] and the `with…` methods
  @Deprecated
  public ClientConfig(
      List<String> endpoints,
      Duration connectTimeout,
      @Nullable Duration callTimeout,
      Pings pings,
      Limits limits,
      @Nullable TlsOptions tls,
      TokenSource tokens) {
    this(
        endpoints,
        connectTimeout,
        callTimeout,
        pings,
        limits.toMessageLimits(),
        tls,
        tokens,
        null,
        List.of(),
        false);
  }

  /// The defaults: plain text, 2 s to connect, 10 s for a call.
  public static ClientConfig to(List<String> endpoints) {
    return new ClientConfig(
        endpoints,
        Duration.ofSeconds(2),
        Duration.ofSeconds(10),
        Pings.DEFAULT,
        MessageLimits.DEFAULT,
        null,
        TokenSource.none(),
        null,
        List.of(),
        false);
  }

  /// See [#to(List)].
  public static ClientConfig to(String... endpoints) {
    return to(List.of(endpoints));
  }

  /// Changes the endpoints.
  public ClientConfig withEndpoints(List<String> value) {
    return new ClientConfig(
        value,
        connectTimeout,
        callTimeout,
        pings,
        limits,
        tls,
        tokens,
        user,
        observers,
        quickStart);
  }

  /// Changes the time for one connection attempt.
  public ClientConfig withConnectTimeout(Duration value) {
    return new ClientConfig(
        endpoints, value, callTimeout, pings, limits, tls, tokens, user, observers, quickStart);
  }

  /// Changes the time for a unary call; null lifts it.
  public ClientConfig withCallTimeout(@Nullable Duration value) {
    return new ClientConfig(
        endpoints, connectTimeout, value, pings, limits, tls, tokens, user, observers, quickStart);
  }

  /// Changes the pings.
  public ClientConfig withPings(Pings value) {
    return new ClientConfig(
        endpoints,
        connectTimeout,
        callTimeout,
        value,
        limits,
        tls,
        tokens,
        user,
        observers,
        quickStart);
  }

  /// Changes the message sizes.
  public ClientConfig withLimits(MessageLimits value) {
    return new ClientConfig(
        endpoints,
        connectTimeout,
        callTimeout,
        pings,
        value,
        tls,
        tokens,
        user,
        observers,
        quickStart);
  }

  /// Changes the message sizes.
  ///
  /// @deprecated use [#withLimits(MessageLimits)]
  @Deprecated
  public ClientConfig withLimits(Limits value) {
    return withLimits(value.toMessageLimits());
  }

  /// Changes the TLS options.
  public ClientConfig withTls(@Nullable TlsOptions value) {
    return new ClientConfig(
        endpoints,
        connectTimeout,
        callTimeout,
        pings,
        limits,
        value,
        tokens,
        user,
        observers,
        quickStart);
  }

  /// Changes the source of tokens, which replaces a user.
  public ClientConfig withTokens(TokenSource value) {
    return new ClientConfig(
        endpoints,
        connectTimeout,
        callTimeout,
        pings,
        limits,
        tls,
        value,
        null,
        observers,
        quickStart);
  }

  /// Logs in before the first call, and again whenever a member rejects the token. It also works
  /// while the cluster has authentication turned off.
  public ClientConfig withUser(String name, String password) {
    return new ClientConfig(
        endpoints,
        connectTimeout,
        callTimeout,
        pings,
        limits,
        tls,
        TokenSource.none(),
        new UserPassword(name, password),
        observers,
        quickStart);
  }

  /// Adds a hook for metrics or traces.
  public ClientConfig withObserver(CallObserver value) {
    List<CallObserver> all = new ArrayList<>(observers);
    all.add(value);
    return new ClientConfig(
        endpoints, connectTimeout, callTimeout, pings, limits, tls, tokens, user, all, quickStart);
  }

  /// Chooses the transport.
  public ClientConfig withQuickStart(boolean value) {
    return new ClientConfig(
        endpoints, connectTimeout, callTimeout, pings, limits, tls, tokens, user, observers, value);
  }
}

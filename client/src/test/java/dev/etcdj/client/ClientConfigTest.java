package dev.etcdj.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.TokenSource;
import dev.etcdj.client.transport.UserPassword;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the builder, the `with…` methods and the constructor give the same configurations.
final class ClientConfigTest {
  private static final List<String> ENDPOINTS = List.of("a:1", "b:2");
  private static final Duration CONNECT = Duration.ofSeconds(3);
  private static final Duration CALL = Duration.ofSeconds(4);
  private static final Pings PINGS = new Pings(Duration.ofSeconds(15), Duration.ofSeconds(5));
  private static final MessageLimits LIMITS = new MessageLimits(1, 2);
  private static final TlsOptions TLS = TlsOptions.SYSTEM;
  private static final TokenSource TOKENS = () -> "token";
  private static final UserPassword USER = new UserPassword("billing", "secret");
  private static final CallObserver FIRST = method -> error -> {};
  private static final CallObserver SECOND = method -> error -> {};

  @Test
  void onlyTheEndpointsAreRequired() {
    ClientConfig defaults =
        new ClientConfig(
            ENDPOINTS,
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            Pings.DEFAULT,
            MessageLimits.DEFAULT,
            null,
            TokenSource.none(),
            null,
            List.of(),
            null);
    assertEquals(defaults, ClientConfig.builder().endpoints("a:1", "b:2").build());
    assertEquals(defaults, ClientConfig.to(ENDPOINTS));
    assertEquals(
        "no endpoints",
        assertThrows(IllegalArgumentException.class, ClientConfig.builder()::build).getMessage());
  }

  @Test
  void theBuilderAndTheWithMethodsSetEverySetting() {
    ClientConfig expected =
        new ClientConfig(
            ENDPOINTS,
            CONNECT,
            CALL,
            PINGS,
            LIMITS,
            TLS,
            TokenSource.none(),
            USER,
            List.of(FIRST, SECOND),
            null);
    assertEquals(
        expected,
        ClientConfig.builder()
            .endpoints(ENDPOINTS)
            .connectTimeout(CONNECT)
            .callTimeout(CALL)
            .pings(PINGS)
            .limits(LIMITS)
            .tls(TLS)
            .user("billing", "secret")
            .addObserver(FIRST)
            .addObserver(SECOND)
            .build());
    assertEquals(
        expected,
        ClientConfig.to("c:3")
            .withEndpoints(ENDPOINTS)
            .withConnectTimeout(CONNECT)
            .withCallTimeout(CALL)
            .withPings(PINGS)
            .withLimits(LIMITS)
            .withTls(TLS)
            .withUser("billing", "secret")
            .withObserver(FIRST)
            .withObserver(SECOND));
  }

  @Test
  void toBuilderKeepsEverySetting() {
    ClientConfig config =
        new ClientConfig(
            ENDPOINTS, CONNECT, null, PINGS, LIMITS, TLS, TOKENS, USER, List.of(FIRST), CALL);
    assertEquals(config, config.toBuilder().build());
  }

  @Test
  void aUserAndATokenSourceReplaceEachOther() {
    ClientConfig.Builder builder = ClientConfig.builder().endpoints(ENDPOINTS);
    assertNull(builder.tokens(TOKENS).user("billing", "secret").build().tokens().token());
    ClientConfig config = builder.tokens(TOKENS).build();
    assertNull(config.user());
    assertEquals("token", config.tokens().token());
  }

  @Test
  void aBuiltConfigurationDoesNotChangeWithItsBuilder() {
    ClientConfig.Builder builder = ClientConfig.builder().endpoints(ENDPOINTS).addObserver(FIRST);
    ClientConfig config = builder.build();
    builder.addObserver(SECOND);
    assertEquals(List.of(FIRST), config.observers());
  }

  @Test
  void commasSeparateEndpointsButMayBeInAFileName() {
    assertEquals(
        List.of("a:1", "b:2", "unix://c,d", "http://e:3", "[::1]:4", "f:5"),
        ClientConfig.to("a:1, b:2,unix://c,d, http://e:3,[::1]:4,", "f:5").endpoints());
    assertThrows(IllegalArgumentException.class, () -> ClientConfig.to(","));
  }

  @Test
  void aMissingPasswordIsNamed() {
    assertEquals(
        "password",
        assertThrows(NullPointerException.class, () -> ClientConfig.builder().user("billing", null))
            .getMessage());
  }
}

package dev.etcdj.proto.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a host is matched against a certificate's IP addresses only if it is an IP literal.
final class HostNamesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"127.0.0.1", "::1", "[::1]", "2001:DB8::1", "::ffff:1.2.3.4", "fe80::1%1"})
  void literalsAreParsedAsByTheJdk(String host) {
    assertEquals(InetAddress.ofLiteral(host), HostNames.literal(host));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "127.1",
        "256.0.0.1",
        "01.2.3.4",
        "a:b",
        "::g",
        "::1%",
        "[::1",
        "::\uff11"
      })
  void anythingElseIsAName(String host) {
    assertNull(HostNames.literal(host));
  }
}

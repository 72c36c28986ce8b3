package dev.etcdj.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Guarantee: the deprecated [Urls#resolved] returns what it returns in release 0.1.0.
@SuppressWarnings("deprecation")
final class UrlsTest {
  @Test
  void resolvedReplacesHostsByAddressesAndKeepsSockets() {
    assertEquals(
        Set.of("https://0:0:0:0:0:0:0:1:2380", "http://127.0.0.1:2380", "unix://peer:1"),
        Urls.resolved(
            List.of(
                "https://[::1]:2380",
                "https://[0::1]:2380",
                "http://127.0.0.1:2380",
                "unix://peer:1")));
  }
}

package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.flags.ConfigLoader;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the image's health check gets an address that serves `/health` without TLS, and a
/// name that the member accepts.
class HealthAddressTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --name=a                                                  | 127.0.0.1 2379 localhost
          --listen-client-http-urls=http://0.0.0.0:9                | 127.0.0.1 9 localhost
          --listen-client-http-urls=http://[::]:9                   | 127.0.0.1 9 localhost
          --listen-client-http-urls=https://[::1]:8,http://[::1]:9  | ::1 9 localhost
          --listen-client-http-urls=https://[::1]:8                 | ''
          --host-whitelist=::1                                      | 127.0.0.1 2379 [::1]
          --host-whitelist=a.example                                | 127.0.0.1 2379 a.example
          --listen-client-http-urls=https://[::1]:8 --listen-metrics-urls=http://[::1]:7 | ::1 7 localhost
          """)
  void itIsTheFirstUrlWithoutTls(String flags, String address) throws ConfigException {
    var request = new ConfigLoader(Map.of(), "").load(flags.split(" "));
    assertEquals(address, HealthAddress.text(((ConfigLoader.Request.Run) request).config()));
  }
}

package dev.etcdj.server.backup.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.store.ProxyVariables.Server;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the proxy variables mean what they mean to Go. Source: the documentation of
/// `golang.org/x/net/http/httpproxy`. Nothing connects.
class ProxyVariablesTest {
  private static Server proxy(String target, Map<String, String> environment) throws IOException {
    return new ProxyVariables(environment).proxyFor(URI.create(target));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s3.corp.test      | ''                  | false
          localhost:9000    | ''                  | true
          127.0.0.9         | ''                  | true
          [::1]             | ''                  | true
          s3.corp.test      | 'a, *'              | true
          corp.test         | corp.test           | true
          S3.corp.test      | 'a.test , CORP.test'| true
          mycorp.test       | corp.test           | false
          corp.test         | .corp.test          | false
          s3.corp.test      | .corp.test          | true
          s3.corp.test      | *.corp.test         | true
          s3.corp.test      | s3.*                | false
          s3.corp.test      | corp.test:443       | true
          s3.corp.test:9000 | corp.test:443       | false
          192.0.2.7         | 192.0.2.7           | true
          192.0.2.7         | 192.0.2.7:80        | false
          192.0.2.7         | .2.7                | false
          192.0.2.7         | 192.0.2.0/29        | true
          192.0.2.8         | 192.0.2.0/29        | false
          192.0.2.7         | ::/0                | false
          s3.corp.test      | 0.0.0.0/0           | false
          [2001:db8::1]     | 2001:db8::/32       | true
          [2001:db8::1]     | 2001:db8:0::1       | true
          [2001:db8::1]     | [2001:db8::1]:443   | true
          """)
  void exemptsWhatNoProxyNames(String host, String noProxy, boolean isExempt) throws IOException {
    Server found = proxy("https://" + host, Map.of("HTTPS_PROXY", "p:1", "no_proxy", noProxy));
    assertEquals(isExempt, found == null);
  }

  @Test
  void takesTheVariableOfTheSchemeAndPrefersUpperCase() throws IOException {
    assertNull(proxy("https://s3.test", Map.of("HTTP_PROXY", "p:1")));
    assertNull(proxy("http://s3.test", Map.of("HTTPS_PROXY", "p:1", "ALL_PROXY", "p:1")));
    assertEquals(
        "upper", proxy("http://s3.test", Map.of("HTTP_PROXY", "upper", "http_proxy", "b")).host());
    assertEquals(
        "lower", proxy("http://s3.test", Map.of("HTTP_PROXY", "", "http_proxy", "lower")).host());
  }

  @Test
  void readsTheUrlOfTheProxy() throws IOException {
    assertEquals(
        new Server(false, "my_proxy", 80, "me:a@b+c"),
        proxy("http://s3.test", Map.of("HTTP_PROXY", "http://me:a%40b+c@my_proxy/")));
    assertEquals(
        new Server(true, "::1", 1080, null),
        proxy("http://s3.test", Map.of("HTTP_PROXY", "socks5://[::1]")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"https://a:secret@p", "socks5://a:secret@p", "a:secret%@p", "a:secret@p:99999"})
  void refusesAProxyThatItCannotUseAndHidesThePassword(String url) {
    String message =
        assertThrows(IOException.class, () -> proxy("http://s3.test", Map.of("HTTP_PROXY", url)))
            .getMessage();
    assertTrue(message.contains("HTTP_PROXY"), message);
    assertFalse(message.contains("secret"), message);
  }
}

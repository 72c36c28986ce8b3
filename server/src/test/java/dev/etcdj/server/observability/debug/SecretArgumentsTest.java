package dev.etcdj.server.observability.debug;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a command line loses its secrets, in each form of a flag, and nothing else.
class SecretArgumentsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--discovery-password=% --name m",
        "-discovery-password % --name=user a:b",
        "--discovery-user root:%",
        "--discovery-user=root:%",
        "--initial-cluster a=http://%@a:1,b=http://b:1"
      })
  void onlyTheSecretIsReplaced(String line) {
    assertEquals(
        List.of(line.replace("%", "REDACTED").split(" ")),
        SecretArguments.redact(List.of(line.replace("%", "s=e:c@ret").split(" "))));
  }
}

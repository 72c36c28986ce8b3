package dev.etcdj.etcdctl.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Guarantee: a person learns whether nobody listens, nobody answers, or the name is wrong.
class EndpointDiagnosisTest {
  private static final Duration TIMEOUT = Duration.ofMillis(300);

  @Test
  void tellsWhatIsWrong() throws IOException {
    int port;
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      port = silent.getLocalPort();
      assertEquals(
          Optional.of("the server accepts the connection, but does not respond"),
          EndpointDiagnosis.of("127.0.0.1:" + port, null, TIMEOUT));
    }
    assertEquals(
        Optional.of("dial tcp 127.0.0.1:" + port + ": connect: connection refused"),
        EndpointDiagnosis.of("http://127.0.0.1:" + port, null, TIMEOUT));
    assertEquals(
        Optional.of("dial tcp: lookup no.invalid: no such host"),
        EndpointDiagnosis.of("no.invalid:1", null, TIMEOUT));
  }
}

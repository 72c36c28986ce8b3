package dev.etcdj.conformance;

import org.junit.jupiter.api.Test;

/// Guarantee: random programs are answered by us as by real etcd. Method: [GeneratedRun].
/// Expectation: real etcd 3.7.5. Replay: `-Dseed=`, `-Dops=` or `-DuserOps=`, and `-Dprogram=` for
/// one program alone.
final class GeneratedTest {
  @Test
  void answersAsEtcdDoes() throws Exception {
    new GeneratedRun(Listener.PLAIN, Generator::program, Long.getLong("ops", 500)).play();
  }

  /// Users come with tokens and with certificates, and their rights change under way.
  @Test
  void answersUsersOverMutualTlsAsEtcdDoes() throws Exception {
    new GeneratedRun(
            Listener.MUTUAL_TLS,
            UserGenerator::programWithCertificates,
            Long.getLong("userOps", 200))
        .play();
  }
}

package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: settings under which auto-join would be unsafe, or open to anybody, are refused.
class AutoJoinFlagsTest {
  private static final String INSECURE = "--auto-join --auto-join-insecure ";
  private static final String HTTPS =
      "--auto-join --initial-advertise-peer-urls=https://localhost:1 --peer-cert-file=c"
          + " --peer-key-file=k --listen-peer-urls=https://localhost:1";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--auto-join | or set --auto-join-insecure",
        HTTPS + " | or set --auto-join-insecure",
        HTTPS + ",http://localhost:2 --peer-trusted-ca-file=ca | or set --auto-join-insecure",
        INSECURE + "--force-new-cluster | recover-quorum",
        INSECURE + "--wal-dir=w | excludes --wal-dir",
        INSECURE + "--max-learners=0 | at least 1",
        INSECURE + "--initial-cluster=other=http://localhost:2380 | to list \"default\"",
        INSECURE + "--auto-join-size-url=http://localhost/size | must be file:///PATH or https",
        INSECURE + "--auto-join-size-url=https://localhost/scale | need each other",
        "--auto-join-size-url=file:///size | needs --auto-join",
      })
  void isRefused(String flags, String message) {
    ConfigException refusal =
        assertThrows(
            ConfigException.class, () -> new ConfigLoader(Map.of(), "").load(flags.split(" ")));
    assertTrue(String.valueOf(refusal.getMessage()).contains(message), refusal.getMessage());
  }
}

package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.server.config.ConfigException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a mistake in a command line gets a hint that fits, or none. [RecordedRefusalsTest]
/// checks the text before the hint.
class FlagHintsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--datadir=d | did you mean --data-dir?",
        "--data_dir=d | did you mean --data-dir?",
        "--nmae=a | did you mean --name?",
        "--listen-client-url=u | did you mean --listen-client-urls?",
        "--peer-urls=u | did you mean --listen-peer-urls or --initial-advertise-peer-urls?",
        "--port=1 | did you mean --listen-client-urls?",
        "--core | did you mean --cors?",
        "--sort | ''",
        "--file=f | ''",
        "--auto-tls false | did you mean --auto-tls=false?",
        "version | did you mean --version?",
        "name=a | did you mean --name=a?",
        "member.yaml | did you mean --config-file=member.yaml?",
        "--name a b | ''",
        "--listen-client-urls=127.0.0.1:2379 | did you mean http://127.0.0.1:2379?",
        "--listen-client-urls=localhost:2379 | did you mean http://localhost:2379?",
        "--listen-peer-urls=[::1]:2380 | did you mean http://[::1]:2380?",
        "--listen-peer-urls=:2380 | did you mean http://127.0.0.1:2380?",
      })
  void theHintFollowsEtcdsText(String line, String hint) {
    ConfigLoader loader = new ConfigLoader(Map.of(), "");
    String error =
        assertThrows(ConfigException.class, () -> loader.load(line.split(" "))).getMessage();
    assertEquals(hint, error.replaceFirst("[^;]*(; )?", ""), error);
  }
}

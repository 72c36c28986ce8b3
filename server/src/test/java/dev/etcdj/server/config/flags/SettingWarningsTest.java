package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.observability.logging.CapturedWarnings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a setting that is ignored causes a warning that says how to make it count.
/// [SafetySettingsTest] has those that stop the start.
class SettingWarningsTest {
  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "wal-dri: a | did you mean \"wal-dir\"?",
        "data_dir: a | did you mean \"data-dir\"?",
        "--data-dir: a | did you mean \"data-dir\"?",
        "log: {level: info} | did you mean \"log-level\"?",
        "client-transport-security: {data-dir: a} | did you mean \"data-dir\"?",
        "peer-transport-securty: {key-file: a} | mean \"peer-transport-security.key-file\"?",
        "socket-options.reuse-port: true | an object of its own",
        "whatever-this-is: 1 | is unknown and ignored (path",
        "`name: a\nname: b` | \"name\" is given twice, in lines 1 and 2",
        "`name: a\n---\ndata-dir: a` | only the first YAML document counts",
        "`name: a\n---\n[` | only the first YAML document counts",
        "leader-fsync-limit: 250 | is 250 nanoseconds: add a unit, as in 250ms",
        "backup-s3-region: r | it needs --backup-url",
        "`backup-url: file:///b\nbackup-s3-region: r` | it needs an s3:// URL in --backup-url",
        "auto-join-insecure: true | it needs --auto-join",
        "auto-compaction-mode: revision | it needs --auto-compaction-retention",
        "client-cert-auth: true | it needs an https URL in --listen-client-urls",
        "`listen-client-urls: https://127.0.0.1:1\nclient-crl-file: c` | needs --client-cert-auth",
        "discovery-user: u | it needs --discovery-endpoints",
      })
  void aSlipInTheFileIsNamed(String yaml, String warning) throws Exception {
    List<String> warnings = warnings(Map.of(), configFile(yaml));
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.getFirst().contains(warning), warnings::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup-url: s3://b\nbackup-s3-region: r\nbackup-retention: 1d",
        "---\nwal-dir:\ndiscovery-fallback: proxy\nclient-transport-security:\n---\n# end\n",
        "ClientTLSInfo: {CRLFile: ''}\nbackup-retention: 7d\nclient-cert-auth: false",
        "<<: {name: a}\nname: b"
      })
  void aGoodFileCausesNoWarning(String yaml) throws Exception {
    assertEquals(List.of(), warnings(Map.of(), configFile(yaml)));
  }

  @Test
  void aMisspelledVariableIsNamed() throws Exception {
    assertEquals(
        List.of(
            "unrecognized environment variable (environment-variable: ETCD_DATADIR, did-you-mean:"
                + " ETCD_DATA_DIR)"),
        warnings(Map.of("ETCD_DATADIR", "a")));
  }

  @Test
  void settingsBesideTheFileAreNamed() throws Exception {
    List<String> warnings = warnings(Map.of("ETCD_CERT_FILE", "c"), configFile(""), "--name=a");
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.getFirst().contains("[--name, ETCD_CERT_FILE]"), warnings::toString);
  }

  private String configFile(String yaml) throws Exception {
    return "--config-file=" + Files.writeString(folder.resolve("etcd.yml"), yaml);
  }

  private static List<String> warnings(Map<String, String> environment, String... arguments)
      throws ConfigException {
    List<String> warnings = new ArrayList<>();
    try (CapturedWarnings _ = new CapturedWarnings(warnings::add)) {
      var _ = new ConfigLoader(environment, "").load(arguments);
    }
    return warnings;
  }
}

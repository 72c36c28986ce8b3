package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a setting of ours that protects data takes effect, or the member does not start.
class SafetySettingsTest {
  @TempDir Path folder;

  static List<String> names() {
    return SafetySettings.NAMES;
  }

  @ParameterizedTest
  @MethodSource("names")
  void noWayOfGivingItDropsIt(String name) throws IOException {
    Setting<?> flag = Flags.named(name).orElseThrow();
    String value = flag.isSwitch() ? "true" : "30d";
    String beside = " is ignored beside --config-file";
    assertRefused("--" + name + beside, Map.of(), file(""), "--" + name + "=" + value);
    assertRefused(flag.variable() + beside, Map.of(flag.variable(), value), file(""));
    String line = name + ": " + value + "\n";
    assertRefused("is given twice", Map.of(), file(line + line));
    assertRefused("only the first YAML document", Map.of(), file("name: a\n---\n" + line));
    assertRefused(name, Map.of(), file("peer-transport-security:\n  " + line));
    for (int at = 0; at < name.length(); at++) {
      String typo = name.substring(0, at) + name.substring(at + 1);
      assertRefused("did you mean \"" + name, Map.of(), file(typo + ": " + value));
      Map<String, String> variable = Map.of(flag.as(typo).variable(), value);
      assertRefused("did you mean " + flag.variable(), variable);
      assertRefused("did you mean " + flag.variable(), variable, file(""));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "--auth-file: a | did you mean \"auth-file\"?",
        "backup: {url: s3://b} | did you mean \"backup-url\"?",
        "`backup-url: s3://b\nencrypt: true` | the key \"encrypt\" is unknown",
        "`backup-url: s3://b\nbackup-key: k` | the key \"backup-key\" is unknown",
        "`backup-url: s3://b\nbackup-retention: 2592000` | is 2592000 nanoseconds",
        "backup-encryption-key-file: k | --backup-encryption-key-file needs --backup-url",
        "`backup-url: /bucket\nbackup-s3-endpoint: http://s3` | needs an s3:// URL",
      })
  void aSlipInTheFileStopsTheStart(String yaml, String fault) throws IOException {
    assertRefused(fault, Map.of(), file(yaml));
  }

  @Test
  void aKeyUnderAnotherNameStopsOnlyAMemberThatWouldUploadPlainText() throws Exception {
    Map<String, String> variable = Map.of("ETCD_BACKUP_ENCRYPTION_KEY", "secret");
    assertRefused("ETCD_BACKUP_ENCRYPTION_KEY_FILE?", variable, "--backup-url=s3://b");
    assertFalse(load(variable).backup().enabled());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ETCD_BACKUP_DIR", "ETCD_BACKUP_PORT", "ETCD_AUTH_USER", "ETCD_CA_FILE", "ETCD"})
  void theVariablesOfOtherProgramsStopNothing(String name) throws Exception {
    assertEquals("a", load(Map.of(name, "x"), "--name=a").identity().name());
  }

  @Test
  void aSettingBesideTheFileMayRepeatWhatTheFileSays() throws Exception {
    Map<String, String> variables = Map.of("ETCD_AUTH_FILE", "a", "ETCD_AUTO_JOIN", "false");
    assertEquals(
        Path.of("a"), load(variables, file("auth-file: a"), "--auth-file=a").auth().file());
    assertRefused("ETCD_AUTH_FILE", variables, file("auth-file: b"));
  }

  private String file(String yaml) throws IOException {
    return "--config-file=" + Files.writeString(folder.resolve("etcd.yml"), yaml);
  }

  private static ServerConfig load(Map<String, String> environment, String... arguments)
      throws ConfigException {
    return ((ConfigLoader.Request.Run) new ConfigLoader(environment, "").load(arguments)).config();
  }

  private static void assertRefused(
      String fault, Map<String, String> environment, String... arguments) {
    String message =
        assertThrows(ConfigException.class, () -> load(environment, arguments), fault).getMessage();
    assertTrue(message.startsWith("a setting that protects data"), message);
    assertTrue(message.contains(fault), message);
  }
}

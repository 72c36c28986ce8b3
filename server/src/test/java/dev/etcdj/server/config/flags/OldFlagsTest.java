package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Deprecated and removed flags are accepted with a warning; it is that of etcd 3.7.1 where that
/// has one.
class OldFlagsTest {
  private static final String MAX_SNAPSHOTS =
      "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.";

  private final Logger logger = (Logger) LoggerFactory.getLogger(ConfigLoader.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  @BeforeEach
  void listen() {
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
    logger.setAdditive(false);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(lines);
    logger.setLevel(null);
    logger.setAdditive(true);
  }

  @Test
  void aDeprecatedFlagWarnsAlsoWithItsDefault() throws Exception {
    var _ = load(Map.of("ETCD_V2_DEPRECATION", "write-only"), "--max-snapshots=5");
    assertEquals(
        List.of(
            MAX_SNAPSHOTS,
            "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is"
                + " enforced, ignoring user input."),
        warnings());
  }

  @Test
  void leaseReadsHaveBothNamesEverywhere(@TempDir Path folder) throws Exception {
    assertFalse(load(Map.of()).timing().leaseRead());
    for (String name : List.of("enable-lease-read", "experimental-enable-lease-read")) {
      Path file = Files.writeString(folder.resolve("etcd.yml"), name + ": true\n");
      assertTrue(load(Map.of(), "--" + name).timing().leaseRead());
      assertTrue(load(Map.of(), "--config-file=" + file).timing().leaseRead());
    }
    for (String name : List.of("ETCD_ENABLE_LEASE_READ", "ETCD_EXPERIMENTAL_ENABLE_LEASE_READ")) {
      assertTrue(load(Map.of(name, "true")).timing().leaseRead());
    }
  }

  @Test
  void aDeprecatedKeyWarns(@TempDir Path folder) throws Exception {
    Path file = Files.writeString(folder.resolve("etcd.yml"), "max-snapshots: 5\n");
    var _ = load(Map.of(), "--config-file=" + file);
    assertEquals(List.of(MAX_SNAPSHOTS), warnings());
  }

  @Test
  void aRemovedFlagDoesNotSwallowTheNextFlag() throws Exception {
    assertEquals("m1", load(Map.of(), "--force", "--name=m1", "-v").identity().name());
    assertEquals("m1", load(Map.of(), "--snapshot", "true", "--name=m1").identity().name());
    assertTrue(warnings().contains("flag is no longer supported - ignoring"));
  }

  @Test
  void theV2FlagsOfEtcd35AreAcceptedWhereTheyDoNoHarm() throws Exception {
    var _ = load(Map.of("ETCD_PROXY", "off"), "--enable-v2", "--proxy-dial-timeout=1000");
    assertEquals(List.of("flag has no effect"), warnings());
    assertThrows(ConfigException.class, () -> load(Map.of(), "--proxy=on"));
  }

  @Test
  void aVariableThatEtcdIgnoresNeverStopsAStart() throws Exception {
    for (Map<String, String> leftover :
        List.of(
            Map.of("ETCD_PROXY", "on"),
            Map.of("ETCD_ENABLE_V2", "no"),
            Map.of("ETCD_DISCOVERY", "token"),
            Map.of("ETCD_name", "other"),
            Map.of("ETCD_EXPERIMENTAL_MAX_LEARNERS", "3"))) {
      lines.list.clear();
      assertEquals(2, load(leftover, "--name=m", "--max-learners=2").cluster().maxLearners());
      assertTrue(warnings().contains("ignoring the variables that etcd 3.7 does not read"));
    }
  }

  @Test
  void v2DiscoveryIsIgnoredOnlyByAMemberWithData(@TempDir Path folder) throws Exception {
    String[] flags = {"--discovery=https://example.test/token", "--data-dir=" + folder};
    assertThrows(ConfigException.class, () -> load(Map.of(), flags));
    Files.createDirectories(folder.resolve("member/wal"));
    assertEquals(folder, load(Map.of(), flags).storage().dataDir());
  }

  @Test
  void experimentalKeysApplyUnlessTheirSuccessorIsGiven(@TempDir Path folder) throws Exception {
    String yaml =
        """
        experimental-initial-corrupt-check: true
        experimental-snapshot-catch-up-entries: 7
        experimental-compaction-batch-limit: 8
        compaction-batch-limit: 9
        proxy: off
        """;
    ServerConfig config =
        load(Map.of(), "--config-file=" + Files.writeString(folder.resolve("etcd.yml"), yaml));
    assertTrue(config.features().has(Feature.INITIAL_CORRUPT_CHECK));
    assertEquals(7, config.storage().snapshotCatchupEntries());
    assertEquals(9, config.compaction().batchLimit());
    assertEquals(Collections.nCopies(3, "flag has been renamed"), warnings());
  }

  private List<String> warnings() {
    return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  private static ServerConfig load(Map<String, String> environment, String... arguments)
      throws ConfigException {
    var request = new ConfigLoader(environment, "").load(arguments);
    return ((ConfigLoader.Request.Run) request).config();
  }
}

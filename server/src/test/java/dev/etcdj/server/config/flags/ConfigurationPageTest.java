package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Guarantee: `docs/configuration.md` lists every flag as the server knows it. `-Drewrite=true`
/// writes the page again: `mvn test -pl server -am -Dtest=ConfigurationPageTest -Drewrite=true
/// -Dsurefire.failIfNoSpecifiedTests=false`
class ConfigurationPageTest {
  private static final Path PAGE = Path.of("../docs/configuration.md");

  private static final String HEAD =
      """
      # Configuration

      <!-- Written by ConfigurationPageTest from the table of flags in server/flags. -->

      The flags are etcd's. Write them with one dash or two, as `--name value` or `--name=value`. If
      a flag is given twice, the last value applies. Each flag is also read from the environment:
      `--data-dir` is `ETCD_DATA_DIR`. Setting both a flag and its variable is an error.

      With `--config-file FILE` (or `ETCD_CONFIG_FILE`), all settings come from that YAML or JSON
      file, and other flags and variables are ignored. The file is UTF-8, or UTF-16 with a byte order
      mark, and has at most 1 MiB. Each flag is a key, with the value that it has on the command
      line:

      ```yaml
      memory-limit: 1.5GiB
      backup-url: s3://backups/prod
      backup-retention: 7d
      log-outputs: stdout,stderr
      ```

      etcd's forms work too: lists as YAML lists, durations as numbers of nanoseconds, and the keys in
      the last column, where `a.b` is key `b` inside object `a`. Use these forms in a file that etcd
      must read as well.

      | value | examples |
      |---|---|
      | duration | `250ms`, `1h30m`; the flags that etcd lacks also take days: `7d` |
      | size | `512MiB`, `1.5GiB`, `2GB`, or bytes; `MB`, `GB` and `TB` are powers of 1000, and `M`, `Mi` and `MiB` are powers of 1024 |
      | number or duration, number or size | `100ms`, `8GiB`, `2y` for a certificate, or a number in the flag's own unit, which is the only form that etcd reads |
      | `maxsize` and `maxage` of a log rotation | a number, or a text such as `"1GiB"` and `"7d"`, rounded up to MiB and days |

      The member logs a warning, and starts, for:

      - an unknown key or `ETCD_*` variable, with the nearest known name
      - a key that is given twice (the later one applies), and a second YAML document
      - a flag or variable beside `--config-file`
      - a setting that needs another one, such as `--auto-compaction-mode` without `--auto-compaction-retention`

      It refuses to start instead if that would drop one of its own settings that protect data:
      `--auth-file`, `--audit-log-path`, `--auto-join`, `--prefix-quota-file`, `--backup-url`,
      `--backup-s3-endpoint`, `--backup-encryption-key-file` and `--backup-retention`.

      [`etcdutl-j check --strict`](operating/migration.md#check-first) turns the warnings into an exit status.

      A flag marked *no effect* is accepted, so that etcd's command lines work unchanged, and the
      member logs a warning. A flag marked *refused* stops the start when it is set. The
      `experimental-` names of etcd 3.4 to 3.6 are accepted as aliases.

      `etcd-j --help` prints the same list.
      """;

  @Test
  void thePageIsUpToDate() throws IOException {
    String page = page();
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(PAGE, page);
    }
    assertEquals(page, Files.readString(PAGE), "see this test's first lines for how to rewrite it");
  }

  private static String page() {
    StringBuilder page = new StringBuilder(HEAD);
    for (Flags.Section section : Flags.SECTIONS) {
      page.append("\n## ").append(section.title());
      page.append("\n\n| flag | takes | default | meaning | key |\n|---|---|---|---|---|\n");
      for (Setting<?> flag : section.flags()) {
        page.append(
            "| `--%s` | %s | %s | %s | %s |\n"
                .formatted(
                    flag.name(),
                    flag.type().name().replace("|", ", "),
                    code(flag.byDefault()),
                    flag.meaning().replace("<", "&lt;") + effect(flag.effect()),
                    flag.key().equals(flag.name()) ? "same" : code(flag.key())));
      }
    }
    page.append("\n## Features\n\n`--feature-gates` enables and disables these.\n\n");
    page.append("| feature | stage | default | meaning |\n|---|---|---|---|\n");
    for (Feature feature : Feature.values()) {
      page.append(
          "| `%s` | %s | %s | %s |\n"
              .formatted(feature.label(), feature.stage(), feature.byDefault(), meaning(feature)));
    }
    return page.toString();
  }

  /// A new gate does not compile without its text.
  private static String meaning(Feature feature) {
    return switch (feature) {
      case ALL_ALPHA -> "Sets every ALPHA gate that is not named.";
      case ALL_BETA -> "Sets every BETA gate that is not named.";
      case COMPACT_HASH_CHECK ->
          "The leader compares the members' hashes of recent compactions, every `--compact-hash-check-time`.";
      case FAST_LEASE_KEEP_ALIVE ->
          "The leader renews a lease that it knows without first applying all committed entries.";
      case INITIAL_CORRUPT_CHECK ->
          "At its start, a member compares its data with that of the others, and exits if it differs.";
      case LEASE_CHECKPOINT ->
          "The leader records the remaining time of leases in the log, so that a change of leader does not renew them. Off in etcd.";
      case LEASE_CHECKPOINT_PERSIST ->
          "Needs `LeaseCheckpoint`. Checkpoints are stored on disk with or without it.";
      case PRIORITY_REQUEST -> "Lease revocations do not wait behind other writes in an overload.";
      case SET_MEMBER_LOCAL_ADDR ->
          "Connections to peers come from an address of `--initial-advertise-peer-urls`.";
      case STOP_GRPC_SERVICE_ON_DEFRAG ->
          "The gRPC health service reports NOT_SERVING during a defragmentation that a client has requested.";
      case TXN_MODE_WRITE_WITH_SHARED_BUFFER -> "*No effect*: " + feature.reason() + ".";
      case FORCE_NEW_CLUSTER_BUMP ->
          "`--force-new-cluster` raises the revision above all that clients may have seen. Not in etcd.";
      case GRPC_FAST_PATH ->
          "The most frequent gRPC calls bypass grpc-java's server, which saves CPU time. Not in etcd.";
      case PROGRESS_AFTER_READS ->
          "After a progress request, a stream gets [further notifications](divergence.md#gets-from-the-watch-cache). Not in etcd.";
    };
  }

  private static String code(String text) {
    return text.isEmpty() ? "" : "`" + text + "`";
  }

  private static String effect(Setting.Effect effect) {
    return switch (effect.kind()) {
      case FULL -> "";
      case NONE -> " *No effect*: " + effect.reason() + ".";
      case REFUSED -> " *Refused*: " + effect.reason() + ".";
    };
  }
}

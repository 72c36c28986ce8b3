package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.BOOL;
import static dev.etcdj.server.config.flags.ValueType.COUNT;
import static dev.etcdj.server.config.flags.ValueType.TEXT;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.StorageConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The flags of etcd 3.5 and 3.6 that 3.7 has dropped without a successor. They are accepted so
/// that a member can be swapped with its flags unchanged. The help does not list them.
final class RemovedFlags {
  private static final String NO_V2 = "there is no v2 API";
  private static final String NO_PROXY = "there is no v2 proxy";
  private static final String NO_DISCOVERY = "there is no v2 discovery";

  static final Setting<String> DISCOVERY = Setting.idle("discovery", TEXT, "", "", NO_DISCOVERY);

  static final List<Setting<?>> ALL =
      List.of(
          Setting.idle("enable-v2", BOOL, "false", "", NO_V2),
          Setting.idle("experimental-enable-v2v3", TEXT, "", "", NO_V2),
          DISCOVERY,
          Setting.idle("discovery-proxy", TEXT, "", "", NO_DISCOVERY),
          Setting.refused(
              "proxy",
              ValueType.oneOf("off", "readonly", "on"),
              "off",
              "",
              "--proxy asks for the v2 proxy, which does not exist; use \"etcd-j gateway start\""),
          Setting.idle("proxy-failure-wait", COUNT, "5000", "", NO_PROXY),
          Setting.idle("proxy-refresh-interval", COUNT, "30000", "", NO_PROXY),
          Setting.idle("proxy-dial-timeout", COUNT, "1000", "", NO_PROXY),
          Setting.idle("proxy-write-timeout", COUNT, "5000", "", NO_PROXY),
          Setting.idle("proxy-read-timeout", COUNT, "0", "", NO_PROXY));

  private RemovedFlags() {}

  /// etcd ignores `--discovery` once a member has data. A new member that ignored it would form a
  /// cluster of its own.
  static void requireDataForDiscovery(StorageConfig storage) throws ConfigException {
    Path wal = storage.walDir();
    if (!Files.isDirectory(wal == null ? storage.dataDir().resolve("member/wal") : wal)) {
      throw ConfigException.refused(
          "--discovery cannot start a new member, because %s; use --discovery-endpoints or --initial-cluster"
              .formatted(NO_DISCOVERY));
    }
  }
}

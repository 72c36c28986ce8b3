package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.Feature;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// All settings of a member, in the order of help and documentation.
final class Flags {
  /// Prefix that etcd's releases before 3.7 gave to flags that were new.
  private static final String OLD_PREFIX = "experimental-";

  static final List<Section> SECTIONS =
      List.of(
          new Section("Member", MemberFlags.ALL),
          new Section("Clustering", ClusteringFlags.ALL),
          new Section("Security and authentication", SecurityFlags.ALL),
          new Section("Monitoring", OperationFlags.MONITORING),
          new Section("Logging", OperationFlags.LOGGING),
          new Section("Maintenance", OperationFlags.UPKEEP),
          new Section("Continuous backup", BackupFlags.ALL),
          new Section("Unsafe", OperationFlags.UNSAFE));

  static final Setting<String> CONFIG_FILE =
      Setting.of("config-file", ValueType.TEXT, "", "", (_, _) -> {});
  static final Setting<Boolean> VERSION =
      Setting.of("version", ValueType.BOOL, "false", "", (_, _) -> {});

  /// Names of etcd 0.x, which it still accepts and ignores.
  private static final List<String> IGNORED =
      List.of(
          "cluster-active-size",
          "cluster-remove-delay",
          "cluster-sync-interval",
          "config",
          "force",
          "max-result-buffer",
          "max-retry-attempts",
          "peer-heartbeat-interval",
          "peer-election-timeout",
          "retry-interval",
          "snapshot",
          "v",
          "vv",
          "test.coverprofile",
          "test.outputdir");

  /// etcd's warning for each deprecated flag.
  private static final Map<String, String> DEPRECATED =
      Map.of(
          "max-snapshots",
          "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
          "v2-deprecation",
          "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is"
              + " enforced, ignoring user input.");

  private static final Map<String, Setting<?>> BY_NAME = new HashMap<>();

  static {
    for (String name : IGNORED) {
      BY_NAME.put(name, Setting.of(name, ValueType.TEXT, "", "", (_, _) -> {}));
    }
    RemovedFlags.ALL.forEach(flag -> BY_NAME.put(flag.name(), flag));
    BY_NAME.put(CONFIG_FILE.name(), CONFIG_FILE);
    BY_NAME.put(VERSION.name(), VERSION);
    for (Section section : SECTIONS) {
      section.flags.forEach(flag -> BY_NAME.put(flag.name(), flag));
    }
  }

  /// Settings that belong together.
  record Section(String title, List<Setting<?>> flags) {}

  private Flags() {}

  /// The settings that the help lists.
  static List<Setting<?>> listed() {
    return SECTIONS.stream().flatMap(section -> section.flags.stream()).toList();
  }

  /// The setting of this name, also of one that it had before 3.7.
  static Optional<Setting<?>> named(String name) {
    Setting<?> flag = BY_NAME.get(name);
    if (flag != null || !name.startsWith(OLD_PREFIX)) {
      return Optional.ofNullable(flag);
    }
    String newName = name.substring(OLD_PREFIX.length());
    return Optional.<Setting<?>>ofNullable(BY_NAME.get(newName))
        .<Setting<?>>map(successor -> successor.as(name))
        .or(() -> Feature.ofOldFlag(newName).map(feature -> gate(name, feature)));
  }

  /// The name of `flag` without the prefix that it had before 3.7.
  static String currentName(Setting<?> flag) {
    return flag.name().startsWith(OLD_PREFIX)
        ? flag.name().substring(OLD_PREFIX.length())
        : flag.name();
  }

  /// What replaces a flag that was given by its name before 3.7.
  static Optional<String> successor(Setting<?> flag) {
    String name = currentName(flag);
    if (name.equals(flag.name())) {
      return Optional.empty();
    }
    return BY_NAME.containsKey(name)
        ? Optional.of("--" + name)
        : Feature.ofOldFlag(name).map(feature -> "--feature-gates=" + feature.label() + "=BOOL");
  }

  /// The setting for a key of etcd 3.5 or 3.6 that 3.7 does not read.
  static Optional<Setting<?>> ofOldKey(String key) {
    String name = key.replace("snapshot-catch-up-", "snapshot-catchup-");
    return named(name)
        .filter(flag -> name.startsWith(OLD_PREFIX) || RemovedFlags.ALL.contains(flag))
        .map(flag -> flag.at(key));
  }

  /// Whether it is a flag of etcd 0.x. Such a flag needs no value.
  static boolean isIgnored(Setting<?> flag) {
    return IGNORED.contains(flag.name());
  }

  /// The warning for a deprecated flag.
  static Optional<String> deprecation(Setting<?> flag) {
    return Optional.ofNullable(DEPRECATED.get(flag.name()));
  }

  private static Setting<Boolean> gate(String name, Feature feature) {
    return Setting.of(
        name,
        ValueType.BOOL,
        Boolean.toString(feature.byDefault()),
        feature.label(),
        (all, v) -> all.features(c -> c.set(Map.of(feature, v))));
  }
}

package dev.etcdj.server.config.flags;

import dev.etcdj.proto.text.NearestName;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ConfigException.Kind;
import dev.etcdj.server.config.flags.Setting.Given;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What `ETCD_*` variables say.
///
/// @param given one for each variable that belongs to a flag and is not empty
/// @param unknown names that belong to no flag
record Environment(List<Given<?>> given, List<String> unknown) {
  private static final String PREFIX = "ETCD_";

  /// @param flags of the command line: a variable may not say the same thing again
  /// @throws ConfigException in etcd's words
  static Environment read(Map<String, String> variables, List<Given<?>> flags)
      throws ConfigException {
    Set<String> taken =
        flags.stream().map(given -> Flags.currentName(given.flag())).collect(Collectors.toSet());
    List<Given<?>> given = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    ConfigException refused = null;
    for (Map.Entry<String, String> variable : new TreeMap<>(variables).entrySet()) {
      String key = variable.getKey();
      if (!key.startsWith(PREFIX)) {
        continue;
      }
      Setting<?> flag =
          Flags.named(key.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-'))
              .orElse(null);
      if (flag != null && taken.contains(Flags.currentName(flag))) {
        throw new ConfigException(Kind.SHADOWED, key);
      }
      if (flag == null || flag.equals(Flags.VERSION) || variable.getValue().isEmpty()) {
        unknown.add(key);
        continue;
      }
      try {
        given.add(flag.given(variable.getValue()));
      } catch (IllegalArgumentException e) {
        // Of several that are wrong, etcd names the last.
        refused =
            ConfigException.refused(
                "invalid value \"%s\" for %s: %s"
                    .formatted(variable.getValue(), key, e.getMessage()));
      }
    }
    if (refused != null) {
      throw refused;
    }
    return new Environment(given, unknown);
  }

  /// Whether etcd 3.7 ignores this variable, which may name a flag here.
  static boolean isOld(String name) {
    return name.startsWith(PREFIX + "EXPERIMENTAL_")
        || (name.startsWith(PREFIX) && !name.matches("[A-Z0-9_]+"))
        || RemovedFlags.ALL.stream().anyMatch(flag -> flag.variable().equals(name));
  }

  /// The variable that an unknown one probably stands for.
  static Optional<String> nearest(String unknown) {
    List<String> names =
        Stream.concat(Flags.listed().stream(), Stream.of(Flags.CONFIG_FILE))
            .map(flag -> flag.variable().substring(PREFIX.length()))
            .toList();
    return NearestName.to(unknown.substring(PREFIX.length()), names)
        .map(name -> PREFIX + name)
        .filter(name -> !name.equals(unknown));
  }
}

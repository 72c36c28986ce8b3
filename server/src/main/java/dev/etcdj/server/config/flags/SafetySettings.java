package dev.etcdj.server.config.flags;

import dev.etcdj.proto.text.NearestName;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.flags.Setting.Given;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The settings that protect data and that etcd lacks. Each takes effect, or the member does not
/// start. Any other setting that is dropped causes only a warning, because etcd starts with it.
final class SafetySettings {
  private static final String BACKUP_URL = "backup-url";
  private static final String KEY_FILE = "backup-encryption-key-file";

  static final List<String> NAMES =
      List.of(
          "auth-file",
          "audit-log-path",
          "auto-join",
          "prefix-quota-file",
          BACKUP_URL,
          "backup-s3-endpoint",
          KEY_FILE,
          "backup-retention");

  /// No key of etcd's file has one of these words.
  private static final Pattern OWN_WORD = Pattern.compile("(?i)backup|encrypt|audit");

  private static final Pattern KEY_VARIABLE = Pattern.compile("ETCD_.*(ENCRYPT|BACKUP.*KEY).*");

  /// Other programs have variables such as `ETCD_BACKUP_DIR`, which is three edits from ours.
  private static final int MAX_EDITS = 2;

  /// The value that counts for each setting that was given, by its current name.
  private final Map<String, Given<?>> used = new HashMap<>();

  SafetySettings(List<Given<?>> given) {
    given.forEach(each -> used.put(Flags.currentName(each.flag()), each));
  }

  static boolean includes(Setting<?> flag) {
    return NAMES.contains(Flags.currentName(flag));
  }

  /// Whether a key of the configuration file names one of these settings, or probably means one.
  static boolean isMeantBy(String key) {
    return NAMES.contains(key.toLowerCase(Locale.ROOT)) || OWN_WORD.matcher(key).find();
  }

  static ConfigException refusal(String fault) {
    return new ConfigException(
        ConfigException.Kind.CHECK, "a setting that protects data would have no effect: " + fault);
  }

  /// Refuses a flag beside `--config-file`, unless the file says the same.
  void requireInFile(List<Given<?>> flags) throws ConfigException {
    for (Given<?> flag : new SafetySettings(flags).used.values()) {
      if (includes(flag.flag())) {
        requireUsed("--" + flag.flag().name(), flag);
      }
    }
  }

  private void requireUsed(String source, Given<?> wanted) throws ConfigException {
    Given<?> actual = used.get(Flags.currentName(wanted.flag()));
    if (wanted.isChange() && (actual == null || !actual.value().equals(wanted.value()))) {
      throw refusal(source + " is ignored beside --config-file; move it into the file");
    }
  }

  /// Refuses a variable that is ignored, because it is misspelt or stands beside `--config-file`.
  void requireVariablesUsed(Map<String, String> environment) throws ConfigException {
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      if (variable.getKey().startsWith("ETCD") && !variable.getValue().isEmpty()) {
        for (String name : NAMES) {
          requireUsed(variable.getKey(), variable.getValue(), Flags.named(name).orElseThrow());
        }
      }
    }
  }

  private void requireUsed(String variable, String value, Setting<?> flag) throws ConfigException {
    if (variable.equals(flag.variable())) {
      try {
        requireUsed(variable, flag.given(value));
      } catch (IllegalArgumentException e) {
        throw refusal("invalid value for %s: %s".formatted(variable, e.getMessage()));
      }
    } else if (!used.containsKey(flag.name()) && resembles(variable, flag)) {
      throw refusal("%s is unknown; did you mean %s?".formatted(variable, flag.variable()));
    }
  }

  private boolean resembles(String variable, Setting<?> flag) {
    boolean asksForKey = flag.name().equals(KEY_FILE) && KEY_VARIABLE.matcher(variable).matches();
    return (asksForKey && used.containsKey(BACKUP_URL))
        || NearestName.distance(letters(variable), letters(flag.variable())) <= MAX_EDITS;
  }

  private static String letters(String variable) {
    return variable.toUpperCase(Locale.ROOT).replaceAll("EXPERIMENTAL|[^A-Z0-9]", "");
  }
}

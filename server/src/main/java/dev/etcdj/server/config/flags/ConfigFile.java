package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.ConfigException.refused;

import dev.etcdj.proto.text.NearestName;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.flags.Setting.Given;
import dev.etcdj.server.config.yaml.YamlDocument;
import dev.etcdj.server.config.yaml.YamlDocument.Plain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file of settings in YAML or JSON. A setting stands under etcd's key or under the name of its
/// flag, and upper and lower case are the same. As in etcd, an unknown key is no error, unless it
/// seems to mean one of the [SafetySettings].
///
/// @param given of two values for one setting, the later one counts
/// @param warnings a sentence for each part of the file that may not mean what its author thinks
record ConfigFile(List<Given<?>> given, List<String> warnings) {
  private static final int MAX_UNKNOWN_KEYS = 100;

  /// A duration below this that is given without a unit was probably meant in another unit.
  private static final long DOUBTFUL_NANOS = 1_000_000;

  /// The same for a retention, which is days long, and so a large number also in seconds.
  private static final long DOUBTFUL_RETENTION_NANOS = 1_000_000_000;

  /// Besides URLs: the keys for which etcd takes this value to mean the default.
  private static final Map<String, String> MEANS_DEFAULT =
      Map.of("initial-cluster-state", "", "self-signed-cert-validity", "0", "v2-deprecation", "");

  /// @throws ConfigException in etcd's words, when the file cannot be read or holds a wrong value
  static ConfigFile read(Path file) throws ConfigException {
    YamlDocument.Content document = YamlDocument.read(file);
    Object content = document.root();
    if (content != null && !(content instanceof Map)) {
      throw wrongKind(content, "settings", "object");
    }
    List<Given<?>> given = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    for (YamlDocument.Loss loss : document.losses()) {
      warnings.add(tolerate(loss.sentence(), loss.keys()));
    }
    List<Setting<?>> settings = settings(content);
    for (Setting<?> flag : settings) {
      Object value = flag.key().isEmpty() ? null : find(content, flag.key());
      if (value == null || meansDefault(flag, value)) {
        continue;
      }
      Given<?> setting = given(flag, value);
      given.add(setting);
      if (flag.type().form() == FileForm.NANOS
          && value instanceof Plain
          && setting.value() instanceof Long nanos
          && nanos > 0
          && nanos < (SafetySettings.includes(flag) ? DOUBTFUL_RETENTION_NANOS : DOUBTFUL_NANOS)) {
        String example = SafetySettings.includes(flag) ? flag.byDefault() : nanos + "ms";
        String doubt =
            "\"%s\" is %d nanoseconds: add a unit, as in %s".formatted(flag.key(), nanos, example);
        warnings.add(tolerate(doubt, List.of(flag.key())));
      }
    }
    List<String> known =
        settings.stream().map(flag -> flag.key().isEmpty() ? flag.name() : flag.key()).toList();
    for (String key : unknownKeys(content, "", known).limit(MAX_UNKNOWN_KEYS).toList()) {
      warnings.add(unknown(key, known));
    }
    return new ConfigFile(given, warnings);
  }

  /// Returns `fault` as a warning.
  ///
  /// @throws ConfigException if it concerns one of the [SafetySettings]
  private static String tolerate(String fault, List<String> keys) throws ConfigException {
    if (keys.stream().anyMatch(SafetySettings::isMeantBy)) {
      throw SafetySettings.refusal(fault);
    }
    return fault;
  }

  /// The settings that the file may hold, once for each of their keys. etcd's current key comes
  /// last, so that it wins.
  private static List<Setting<?>> settings(@Nullable Object content) {
    List<Setting<?>> settings = new ArrayList<>();
    if (content instanceof Map<?, ?> keys) {
      for (Object key : keys.keySet()) {
        Flags.ofOldKey(String.valueOf(key).toLowerCase(Locale.ROOT)).ifPresent(settings::add);
      }
    }
    for (Setting<?> flag : Flags.listed()) {
      if (!flag.key().isEmpty() && !flag.key().equals(flag.name())) {
        settings.add(flag.at(flag.name()));
      }
      settings.add(flag);
    }
    return settings;
  }

  /// The keys that belong to no setting, with a dot between an object and its member.
  private static Stream<String> unknownKeys(
      @Nullable Object content, String prefix, List<String> known) {
    if (!(content instanceof Map<?, ?> object)) {
      return Stream.empty();
    }
    return object.entrySet().stream()
        .flatMap(
            entry -> {
              String path = prefix + entry.getKey();
              String inside = path + ".";
              // `backup: {url: …}` is reported as backup.url, which is near to backup-url.
              if ((prefix.isEmpty() && entry.getValue() instanceof Map)
                  || known.stream()
                      .anyMatch(key -> key.regionMatches(true, 0, inside, 0, inside.length()))) {
                return unknownKeys(entry.getValue(), inside, known);
              }
              boolean isKnown = known.stream().anyMatch(path::equalsIgnoreCase);
              return isKnown && !String.valueOf(entry.getKey()).contains(".")
                  ? Stream.empty()
                  : Stream.of(path);
            });
  }

  private static String unknown(String key, List<String> known) throws ConfigException {
    String warning = "the key \"%s\" is unknown and ignored".formatted(key);
    if (known.stream().anyMatch(key::equalsIgnoreCase)) {
      return warning + ": write each part between the dots as an object of its own";
    }
    // A key that is indented by mistake becomes a member of the object above it.
    String last = key.substring(key.lastIndexOf('.') + 1);
    Optional<String> nearest =
        known.stream()
            .filter(last::equalsIgnoreCase)
            .filter(_ -> known.stream().noneMatch(each -> each.endsWith("." + last)))
            .findFirst()
            .or(() -> NearestName.to(key, known));
    String hint = nearest.map("; did you mean \"%s\"?"::formatted).orElse("");
    return tolerate(warning + hint, List.of(key, nearest.orElse("")));
  }

  private static boolean meansDefault(Setting<?> flag, Object value) {
    String text = flag.type().form().text(value);
    if (RemovedFlags.ALL.contains(flag)) {
      // etcd 3.5's sample file has `proxy: 'off'`, and a bare `off` is a boolean.
      return "".equals(text) || (value instanceof Plain(String _, Boolean on) && !on);
    }
    String unset = flag.type().equals(ValueType.URLS) ? "" : MEANS_DEFAULT.get(flag.key());
    return text != null && text.equals(unset);
  }

  /// The value at a path of keys; null when one of them is missing.
  private static @Nullable Object find(@Nullable Object content, String path)
      throws ConfigException {
    Object value = content;
    for (String key : path.split("\\.")) {
      if (value == null) {
        return null;
      }
      if (!(value instanceof Map<?, ?> object)) {
        throw wrongKind(value, path.substring(0, path.indexOf(key) - 1), "object");
      }
      value = null;
      for (Map.Entry<?, ?> entry : object.entrySet()) {
        if (key.equalsIgnoreCase(String.valueOf(entry.getKey())) && entry.getValue() != null) {
          value = entry.getValue();
        }
      }
    }
    return value;
  }

  private static Given<?> given(Setting<?> flag, Object value) throws ConfigException {
    String text = flag.type().form().text(value);
    if (text == null) {
      throw wrongKind(value, flag.key(), flag.type().form().label());
    }
    if (value instanceof List<?> list) {
      // An element may hold a comma, as the common name "Doe, John" does.
      @SuppressWarnings("unchecked") // Only a list of strings has this form.
      Setting<List<String>> listFlag = (Setting<List<String>>) flag;
      return new Given<>(listFlag, text, list.stream().map(String::valueOf).toList());
    }
    try {
      return flag.given(text);
    } catch (IllegalArgumentException e) {
      String reason = String.valueOf(e.getMessage());
      if (flag.type().equals(ValueType.FEATURES)) {
        throw refused(reason);
      }
      if (flag.type().name().equals(ValueType.URLS.name())) {
        throw refused("unexpected error setting up %s: %s".formatted(flag.key(), reason));
      }
      // Go's words for a bad flag do not show a good value.
      String advice =
          switch (reason) {
            case "parse error" -> "expected " + flag.type().form().example();
            case "invalid value" -> "expected " + flag.type().name().replace("|", " or ");
            default -> reason.replaceFirst("^parse error; ", "");
          };
      throw refused("invalid value \"%s\" for %s: %s".formatted(value, flag.key(), advice));
    }
  }

  private static ConfigException wrongKind(Object value, String where, String expected) {
    String found =
        switch (value) {
          case Map<?, ?> _ -> "object";
          case List<?> _ -> "array";
          case Plain(String _, Number number) -> "number " + number;
          case Plain _ -> "bool";
          default -> "string";
        };
    return refused(
        "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal %s into %s of type %s"
            .formatted(found, where, expected));
  }
}

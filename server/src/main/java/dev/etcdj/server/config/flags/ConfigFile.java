package dev.etcdj.server.config.flags;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ConfigException.Kind;
import dev.etcdj.server.config.flags.Setting.Given;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/// A file of settings in YAML or JSON. Keys that belong to no setting are ignored, as etcd does,
/// and upper and lower case are the same.
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /// Besides URLs: the keys for which etcd takes this value to mean the default.
  private static final Map<String, String> MEANS_DEFAULT =
      Map.of("initial-cluster-state", "", "self-signed-cert-validity", "0");

  private ConfigFile() {}

  /// The settings in the file.
  ///
  /// @throws ConfigException in etcd's words, when the file cannot be read or holds a wrong value
  static List<Given<?>> read(Path file) throws ConfigException {
    Object content = parse(file);
    if (content != null && !(content instanceof Map)) {
      throw wrongKind(content, "settings", "object");
    }
    List<Given<?>> given = new ArrayList<>();
    for (Setting<?> flag : settings(content)) {
      Object value = flag.key().isEmpty() ? null : find(content, flag.key());
      if (value != null && !meansDefault(flag, value)) {
        given.add(given(flag, value));
      }
    }
    return given;
  }

  /// The settings that the file may hold. Old keys come first, so that their successors win.
  private static List<Setting<?>> settings(@Nullable Object content) {
    List<Setting<?>> settings = new ArrayList<>();
    if (content instanceof Map<?, ?> keys) {
      for (Object key : keys.keySet()) {
        Flags.ofOldKey(String.valueOf(key).toLowerCase(Locale.ROOT)).ifPresent(settings::add);
      }
    }
    Flags.SECTIONS.forEach(section -> settings.addAll(section.flags()));
    return settings;
  }

  /// The keys in the file that belong to no setting, with a dot between an object and its member.
  static List<String> unknownKeys(Path file) throws ConfigException {
    Object content = parse(file);
    List<String> known =
        settings(content).stream().map(flag -> flag.key().toLowerCase(Locale.ROOT)).toList();
    return unknownKeys(content, "", known);
  }

  private static List<String> unknownKeys(
      @Nullable Object content, String prefix, List<String> known) {
    List<String> unknown = new ArrayList<>();
    if (content instanceof Map<?, ?> object) {
      for (Map.Entry<?, ?> entry : object.entrySet()) {
        String path = prefix + String.valueOf(entry.getKey()).toLowerCase(Locale.ROOT);
        if (known.stream().anyMatch(key -> key.startsWith(path + "."))) {
          unknown.addAll(unknownKeys(entry.getValue(), path + ".", known));
        } else if (!known.contains(path) && entry.getValue() != null) {
          unknown.add(path);
        }
      }
    }
    return unknown;
  }

  private static boolean meansDefault(Setting<?> flag, Object value) {
    String text = flag.type().form().text(value);
    if (RemovedFlags.ALL.contains(flag)) {
      // etcd 3.5's sample file has `proxy: 'off'`, and a bare `off` is a boolean.
      return "".equals(text) || Boolean.FALSE.equals(value);
    }
    String unset = flag.type().equals(ValueType.URLS) ? "" : MEANS_DEFAULT.get(flag.key());
    return text != null && text.equals(unset);
  }

  /// UTF-8, or UTF-16 when the file begins with that byte order mark.
  private static String decode(byte[] bytes) throws CharacterCodingException {
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    int mark = bytes.length < 2 ? 0 : buffer.getChar(0);
    Charset charset = mark == 0xfeff || mark == 0xfffe ? UTF_16 : UTF_8;
    String text = charset.newDecoder().decode(buffer).toString();
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }

  /// The YAML document in `file`.
  static @Nullable Object parse(Path file) throws ConfigException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw refused("read %s: a configuration file has at most 1 MiB".formatted(file));
      }
      return YamlDocument.read(decode(bytes));
    } catch (NoSuchFileException e) {
      throw refused("open %s: no such file or directory".formatted(file));
    } catch (AccessDeniedException e) {
      throw refused("open %s: permission denied".formatted(file));
    } catch (CharacterCodingException e) {
      throw refused(
          "error converting YAML to JSON: yaml: %s is not valid UTF-8: save it as UTF-8"
              .formatted(file));
    } catch (IOException e) {
      throw refused("read %s: %s".formatted(file, e.getMessage()));
    } catch (MarkedYAMLException e) {
      throw refused(
          "error converting YAML to JSON: yaml: line %d: %s"
              .formatted(e.getProblemMark().getLine() + 1, e.getProblem()));
    } catch (YAMLException e) {
      throw refused("error converting YAML to JSON: yaml: " + e.getMessage());
    }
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
      throw switch (flag.type().form()) {
        case TEXT, LIST ->
            refused(
                flag.type().equals(ValueType.FEATURES)
                    ? String.valueOf(e.getMessage())
                    : "unexpected error setting up %s: %s".formatted(flag.key(), e.getMessage()));
        case NUMBER, NANOS, BOOL -> wrongKind(value, flag.key(), flag.type().form().label());
      };
    }
  }

  private static ConfigException wrongKind(Object value, String where, String expected) {
    String found =
        switch (value) {
          case Map<?, ?> _ -> "object";
          case List<?> _ -> "array";
          case Number number -> "number " + number;
          case Boolean _ -> "bool";
          default -> "string";
        };
    return refused(
        "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal %s into %s of type %s"
            .formatted(found, where, expected));
  }

  private static ConfigException refused(String message) {
    return new ConfigException(Kind.CHECK, message);
  }
}

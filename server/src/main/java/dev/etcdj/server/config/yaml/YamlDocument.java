package dev.etcdj.server.config.yaml;

import static dev.etcdj.server.config.ConfigException.refused;
import static dev.etcdj.server.config.ConfigException.require;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.text.Base64Text;
import dev.etcdj.proto.text.GoNumbers;
import dev.etcdj.proto.text.TextFiles;
import dev.etcdj.server.config.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/// The first document of a YAML text, with the values that etcd's YAML library (go-yaml 2) gives
/// it. SnakeYAML parses the syntax; its own values differ: `0o17` would be a string, `12:30` a
/// number, `2026-01-01` a date, and an unknown tag an error.
public final class YamlDocument {
  /// The size of the largest file that is read.
  public static final int MAX_BYTES = 1 << 20;

  /// Marks a scalar without quotes or tag, whose type follows from its text.
  private static final Tag PLAIN = new Tag("!plain-scalar");

  private static final Set<Tag> TYPED = Set.of(PLAIN, Tag.BOOL, Tag.INT, Tag.FLOAT, Tag.NULL);
  private static final Pattern INTEGER =
      Pattern.compile("[-+]?(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9][0-9]*)");
  private static final Pattern FLOAT =
      Pattern.compile("[-+]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][-+]?[0-9]+)?");

  /// A line's indentation and key. Text from a web page has no-break spaces there, which would
  /// become part of the key. YAML allows a tab after the key, where SnakeYAML takes only spaces.
  private static final Pattern LINE_START = Pattern.compile("(?m)^[- \u00a0]*+([\\w-]++:\\h++)?");

  /// An anchored node is converted once, however many aliases name it.
  private final Map<Node, @Nullable Object> converted = new IdentityHashMap<>();

  private final Set<Node> converting = Collections.newSetFromMap(new IdentityHashMap<>());

  private final List<Loss> losses = new ArrayList<>();

  /// A scalar without quotes that YAML reads as a number or a boolean. A setting that takes a name
  /// uses the text, so that `007` and `no` stay what they are.
  ///
  /// @param value a `Number` or a `Boolean`
  public record Plain(String text, Object value) {
    @Override
    public String toString() {
      return text;
    }
  }

  /// @param root maps with sorted keys, lists, strings and [Plain]s; null for no content
  public record Content(@Nullable Object root, List<Loss> losses) {}

  /// A part of the text that does not count.
  ///
  /// @param keys whose values are lost with it, as far as they can be read
  public record Loss(String sentence, List<String> keys) {}

  private YamlDocument() {}

  /// The YAML document in `file`.
  public static Content read(Path file) throws ConfigException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw refused("read %s: a configuration file has at most 1 MiB".formatted(file));
      }
      Matcher lines = LINE_START.matcher(TextFiles.decodeStrictly(bytes));
      return new YamlDocument()
          .content(composer(lines.replaceAll(start -> start.group().replaceAll("\\h", " "))));
    } catch (CharacterCodingException e) {
      throw refused(
          "error converting YAML to JSON: yaml: %s is not valid UTF-8: save it as UTF-8"
              .formatted(file));
    } catch (IOException e) {
      throw refused(FileErrors.unreadable(file, e));
    } catch (MarkedYAMLException e) {
      // SnakeYAML names the space that follows a tab.
      String problem =
          String.valueOf(e.getProblem())
              .replaceFirst("^found character '\\\\[t ].*", "found a tab; write spaces");
      throw refused(
          "error converting YAML to JSON: yaml: line %d: %s"
              .formatted(e.getProblemMark().getLine() + 1, problem));
    } catch (YAMLException e) {
      throw refused("error converting YAML to JSON: yaml: " + e.getMessage());
    }
  }

  /// The content of a file in which every part must count.
  public static @Nullable Object readWhole(Path file) throws ConfigException {
    Content content = read(file);
    require(
        content.losses().isEmpty(),
        () -> String.join("; ", content.losses().stream().map(Loss::sentence).toList()));
    return content.root();
  }

  /// A value that differs whenever the file has changed, and costs much less than [#read].
  ///
  /// @return null if the file cannot be read
  public static @Nullable Object version(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return List.of(
          Files.getLastModifiedTime(file), ByteString.copyFrom(in.readNBytes(MAX_BYTES + 1)));
    } catch (IOException e) {
      return null;
    }
  }

  /// A scalar as it is written; null for any other value.
  public static @Nullable String text(@Nullable Object value) {
    return value instanceof String || value instanceof Plain ? value.toString() : null;
  }

  private Content content(Composer documents) {
    Object root = documents.checkNode() ? value(documents.getNode()) : null;
    List<String> keys = new ArrayList<>();
    if (hasMore(documents, keys)) {
      losses.add(new Loss("only the first YAML document counts: remove the line ---", keys));
    }
    return new Content(root, List.copyOf(losses));
  }

  /// @param keys receives the keys of the further documents
  private boolean hasMore(Composer documents, List<String> keys) {
    try {
      boolean more = false;
      while (documents.checkNode()) {
        Node node = documents.getNode();
        more |= !(node instanceof ScalarNode scalar && scalar.getValue().isEmpty());
        if (node instanceof MappingNode mapping) {
          mapping.getValue().forEach(entry -> keys.add(String.valueOf(value(entry.getKeyNode()))));
        }
      }
      return more;
    } catch (YAMLException malformed) {
      // etcd does not parse what follows the first document.
      return true;
    }
  }

  private static Composer composer(String text) {
    LoaderOptions options = new LoaderOptions();
    // No tag ever names a class here.
    options.setTagInspector(_ -> true);
    Resolver resolver =
        new Resolver() {
          @Override
          protected void addImplicitResolvers() {}

          @Override
          public Tag resolve(NodeId kind, String value, boolean implicit) {
            return kind == NodeId.scalar && implicit ? PLAIN : super.resolve(kind, value, implicit);
          }
        };
    return new Composer(new ParserImpl(new StreamReader(text), options), resolver, options);
  }

  private @Nullable Object value(Node node) {
    if (converted.containsKey(node)) {
      return converted.get(node);
    }
    if (!converting.add(node)) {
      throw new YAMLException("anchor '%s' value contains itself".formatted(node.getAnchor()));
    }
    Object value =
        switch (node) {
          case MappingNode mapping -> map(mapping);
          case SequenceNode sequence -> list(sequence);
          default -> scalar((ScalarNode) node);
        };
    converted.put(node, value);
    return value;
  }

  private List<@Nullable Object> list(SequenceNode sequence) {
    List<@Nullable Object> list = new ArrayList<>();
    sequence.getValue().forEach(element -> list.add(value(element)));
    return list;
  }

  /// Of two equal keys the later one counts, also when it comes from a merge (`<<`).
  private Map<String, @Nullable Object> map(MappingNode mapping) {
    Map<String, @Nullable Object> map = new TreeMap<>();
    Map<String, Integer> lines = new TreeMap<>();
    for (NodeTuple entry : mapping.getValue()) {
      int line = entry.getKeyNode().getStartMark().getLine() + 1;
      Object key = value(entry.getKeyNode());
      Object value = value(entry.getValueNode());
      if ("<<".equals(key) && !entry.getKeyNode().getTag().equals(Tag.STR)) {
        List<?> sources = value instanceof List<?> list ? list : Collections.singletonList(value);
        for (Object source : sources.reversed()) {
          if (!(source instanceof Map<?, ?> merged)) {
            throw new YAMLException("map merge requires map or sequence of maps as the value");
          }
          merged.forEach((name, each) -> map.put(String.valueOf(name), each));
        }
      } else if (key instanceof Map || key instanceof List) {
        throw new YAMLException("line %d: invalid map key".formatted(line));
      } else {
        map.put(String.valueOf(key), value);
        Integer earlier = lines.put(String.valueOf(key), line);
        if (earlier != null) {
          String twice = "\"%s\" is given twice, in lines %d and %d".formatted(key, earlier, line);
          losses.add(new Loss(twice, List.of(String.valueOf(key))));
        }
      }
    }
    return map;
  }

  private static @Nullable Object scalar(ScalarNode node) {
    String text = node.getValue();
    if (node.getTag().equals(Tag.BINARY)) {
      try {
        return new String(Base64Text.decodeMime(text), StandardCharsets.UTF_8);
      } catch (IllegalArgumentException e) {
        throw new YAMLException("!!binary value contains invalid base64 data", e);
      }
    }
    if (!TYPED.contains(node.getTag())) {
      return text;
    }
    return switch (text) {
      case "y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON" ->
          new Plain(text, true);
      case "n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF" ->
          new Plain(text, false);
      case "", "~", "null", "Null", "NULL" -> null;
      default -> numberOrString(text);
    };
  }

  private static Object numberOrString(String text) {
    String digits = text.startsWith("_") ? text : text.replace("_", "");
    if (INTEGER.matcher(digits).matches()) {
      BigInteger number = GoNumbers.parse(digits);
      if (number.bitLength() <= Long.SIZE) {
        return new Plain(text, number);
      }
    }
    if (FLOAT.matcher(digits).matches() && Double.isFinite(Double.parseDouble(digits))) {
      return new Plain(text, Double.valueOf(digits));
    }
    return text;
  }
}

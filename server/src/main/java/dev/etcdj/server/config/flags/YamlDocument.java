package dev.etcdj.server.config.flags;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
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
import org.yaml.snakeyaml.scanner.ScannerException;

/// The first document of a YAML text, with the values that etcd's YAML library (go-yaml 2) gives
/// it. SnakeYAML parses the syntax; its own values differ: `0o17` would be a string, `12:30` a
/// number, `2026-01-01` a date, and an unknown tag an error.
final class YamlDocument {
  /// Marks a scalar without quotes or tag, whose type follows from its text.
  private static final Tag PLAIN = new Tag("!plain-scalar");

  private static final Set<Tag> TYPED = Set.of(PLAIN, Tag.BOOL, Tag.INT, Tag.FLOAT, Tag.NULL);
  private static final Pattern INTEGER =
      Pattern.compile("[-+]?(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9][0-9]*)");
  private static final Pattern FLOAT =
      Pattern.compile("[-+]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][-+]?[0-9]+)?");

  /// An anchored node is converted once, however many aliases name it.
  private final Map<Node, @Nullable Object> converted = new IdentityHashMap<>();

  private final Set<Node> converting = Collections.newSetFromMap(new IdentityHashMap<>());

  private YamlDocument() {}

  /// @return maps with sorted keys, lists, strings, numbers and booleans; null for no content. A
  ///     bare `y` or `n` is a `Character`: a boolean to etcd, and also accepted as a name
  /// @throws YAMLException when the text is not YAML
  static @Nullable Object read(String text) {
    StringBuilder source = new StringBuilder(text);
    while (true) {
      try {
        Node root = compose(source.toString());
        return root == null ? null : new YamlDocument().value(root);
      } catch (ScannerException e) {
        int at = source.offsetByCodePoints(0, e.getProblemMark().getIndex());
        if (at > 0 && source.indexOf("\\'", at - 1) == at - 1) {
          source.deleteCharAt(at - 1); // an escape that only go-yaml knows
        } else if (!replaceSeparatingTabs(source, at)) {
          throw e;
        }
      }
    }
  }

  private static @Nullable Node compose(String text) {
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
    Composer composer =
        new Composer(new ParserImpl(new StreamReader(text), options), resolver, options);
    return composer.checkNode() ? composer.getNode() : null;
  }

  /// YAML allows tabs between tokens, where SnakeYAML takes only spaces. Tabs that indent a block
  /// stay errors, because their depth is unknown.
  ///
  /// @param at where the scanner stopped
  /// @return whether there were such tabs
  private static boolean replaceSeparatingTabs(StringBuilder source, int at) {
    int start = at;
    while (start > 0 && isBlank(source.charAt(start - 1))) {
      start--;
    }
    int end = at;
    while (end < source.length() && isBlank(source.charAt(end))) {
      end++;
    }
    if (end == at || !source.substring(start, end).contains("\t")) {
      return false;
    }
    boolean startsLine = start == 0 || "\r\n".indexOf(source.charAt(start - 1)) >= 0;
    boolean endsLine = end == source.length() || "#\r\n".indexOf(source.charAt(end)) >= 0;
    // Only between brackets does the scanner pass a tab, and then stop at the space after it.
    boolean inBrackets = source.charAt(at) == ' ';
    if (startsLine && !endsLine && !inBrackets) {
      return false;
    }
    source.replace(start, end, " ".repeat(end - start));
    return true;
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t';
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
    for (NodeTuple entry : mapping.getValue()) {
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
        int line = entry.getKeyNode().getStartMark().getLine() + 1;
        throw new YAMLException("line %d: invalid map key".formatted(line));
      } else {
        map.put(String.valueOf(key), value);
      }
    }
    return map;
  }

  private static @Nullable Object scalar(ScalarNode node) {
    String text = node.getValue();
    if (node.getTag().equals(Tag.BINARY)) {
      try {
        return new String(Base64.getMimeDecoder().decode(text), StandardCharsets.UTF_8);
      } catch (IllegalArgumentException e) {
        throw new YAMLException("!!binary value contains invalid base64 data", e);
      }
    }
    if (!TYPED.contains(node.getTag())) {
      return text;
    }
    return switch (text) {
      case "y", "Y", "n", "N" -> text.charAt(0);
      case "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON" -> true;
      case "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF" -> false;
      case "", "~", "null", "Null", "NULL" -> null;
      default -> numberOrString(text);
    };
  }

  private static Object numberOrString(String text) {
    String digits = text.startsWith("_") ? text : text.replace("_", "");
    if (INTEGER.matcher(digits).matches()) {
      BigInteger number = GoNumbers.parse(digits);
      if (number.bitLength() <= Long.SIZE) {
        return number;
      }
    }
    if (FLOAT.matcher(digits).matches() && Double.isFinite(Double.parseDouble(digits))) {
      return Double.valueOf(digits);
    }
    return text;
  }
}

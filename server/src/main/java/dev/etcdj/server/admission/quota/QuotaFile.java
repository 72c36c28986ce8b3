package dev.etcdj.server.admission.quota;

import static dev.etcdj.server.config.ConfigException.refused;
import static dev.etcdj.server.config.ConfigException.require;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.NearestName;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.yaml.YamlDocument;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The limits that `--prefix-quota-file` declares.
///
/// ```yaml
/// quotas:
///   - {prefix: /app/, mode: enforce, live-bytes: 512MiB, keys: 100000}
///   - {prefix: /app/, mode: observe, write-bytes-per-second: 1MiB}
/// ```
///
/// @param limits in the order of the file; no two have the same prefix, resource and mode
public record QuotaFile(List<Limit> limits) {
  /// Each limit has four series of metrics.
  private static final int MAX_LIMITS = 3_000;

  private static final List<String> RESOURCES =
      Stream.of(Resource.values()).map(Resource::label).toList();
  private static final List<String> ENTRY_KEYS =
      Stream.concat(Stream.of("prefix", "mode"), RESOURCES.stream()).toList();

  private static final Pattern GROUPED = Pattern.compile("[1-9][0-9]{0,2}([,_ ][0-9]{3})+");

  /// Helm writes large numbers so.
  private static final Pattern SCIENTIFIC = Pattern.compile("[0-9](\\.[0-9]+)?e\\+?[0-9]{1,2}");

  private static final Pattern COUNT =
      Pattern.compile("(?<number>[0-9]{1,15}(\\.[0-9]{1,2}(?= ?[km]))?) ?(?<unit>[km]?)");

  /// What a limit counts.
  public enum Resource {
    LIVE_BYTES,
    KEYS,
    WRITE_BYTES_PER_SECOND;

    /// Its name in the file, in errors and in metrics.
    public String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// @param enforced false if writes above the limit are only counted
  public record Limit(ByteString prefix, Resource resource, long amount, boolean enforced) {
    /// `enforce` or `observe`.
    public String mode() {
      return enforced ? "enforce" : "observe";
    }

    /// What stays when only the amount changes.
    public Object identity() {
      return List.of(prefix, resource, enforced);
    }
  }

  public QuotaFile {
    limits = List.copyOf(limits);
  }

  /// @throws ConfigException naming the file and the fault
  public static QuotaFile read(Path file) throws ConfigException {
    try {
      Object root = YamlDocument.readWhole(file);
      // A file that is being written is empty or cut short, and that must not lift the quotas.
      require(root != null, () -> "the file is empty; write quotas: [] for no quotas");
      Map<String, ?> content = object(root, "the file", List.of("quotas"));
      Object entries = content.get("quotas");
      require(entries != null, () -> "the file has no list; write quotas: [] for no quotas");
      if (!(entries instanceof List<?> list)) {
        throw refused("quotas must be a list");
      }
      return new QuotaFile(limits(list));
    } catch (ConfigException e) {
      throw refused("--prefix-quota-file %s: %s".formatted(file, e.getMessage()));
    }
  }

  private static List<Limit> limits(List<?> entries) throws ConfigException {
    List<Limit> limits = new ArrayList<>();
    Set<Object> seen = new HashSet<>();
    for (int i = 0; i < entries.size(); i++) {
      for (Limit limit : entry(entries.get(i), "entry " + (i + 1))) {
        require(
            seen.add(limit.identity()),
            () ->
                "%s of prefix \"%s\" is given twice with the mode %s"
                    .formatted(limit.resource.label(), limit.prefix.toStringUtf8(), limit.mode()));
        limits.add(limit);
      }
      require(limits.size() <= MAX_LIMITS, () -> "there are more than " + MAX_LIMITS + " limits");
    }
    return limits;
  }

  private static List<Limit> entry(@Nullable Object value, String place) throws ConfigException {
    Map<String, ?> fields = object(value, place, ENTRY_KEYS);
    String prefix = YamlDocument.text(fields.get("prefix"));
    // A template whose variable is unset leaves `prefix:`, which must not limit everything.
    if (prefix == null) {
      throw refused(place + " has no prefix; write prefix: \"\" for all keys");
    }
    String what = "prefix \"%s\"".formatted(prefix);
    require(!prefix.endsWith("*"), () -> what + " is not a pattern; remove the *");
    require(
        !prefix.matches("(?s)[“„‘«].*"), () -> what + " has typographic quotes; use plain ones");
    String mode = String.valueOf(YamlDocument.text(fields.get("mode"))).toLowerCase(Locale.ROOT);
    require(
        mode.equals("enforce") || mode.equals("observe"),
        () -> what + " needs mode: enforce or mode: observe");
    List<Limit> limits = new ArrayList<>();
    for (Resource resource : Resource.values()) {
      if (fields.containsKey(resource.label())) {
        long amount = amount(resource, fields.get(resource.label()), what);
        limits.add(
            new Limit(ByteString.copyFromUtf8(prefix), resource, amount, mode.equals("enforce")));
      }
    }
    require(!limits.isEmpty(), () -> what + " needs a limit: " + String.join(", ", RESOURCES));
    return limits;
  }

  private static long amount(Resource resource, @Nullable Object value, String what)
      throws ConfigException {
    String written = Objects.requireNonNullElse(YamlDocument.text(value), "");
    String text = written.toLowerCase(Locale.ROOT).replaceAll("[\\s\\h]+", " ").strip();
    boolean isRate = resource == Resource.WRITE_BYTES_PER_SECOND;
    try {
      long amount = parse(resource, isRate ? text.replaceFirst(" ?/ ?s$", "") : text);
      if (isRate && amount == 0) {
        throw new IllegalArgumentException("expected more than 0; leave it out for no limit");
      }
      return amount;
    } catch (IllegalArgumentException e) {
      throw refused(
          "invalid value \"%s\" for %s of %s: %s"
              .formatted(written, resource.label(), what, e.getMessage()));
    }
  }

  private static long parse(Resource resource, String text) {
    String plain = text;
    if (GROUPED.matcher(text).matches()) {
      plain = text.replaceAll("[,_ ]", "");
    } else if (SCIENTIFIC.matcher(text).matches()) {
      plain = new BigDecimal(text).stripTrailingZeros().toPlainString();
    }
    if (resource != Resource.KEYS) {
      return ByteSizes.parse(plain);
    }
    Matcher count = COUNT.matcher(plain);
    if (count.matches()) {
      int zeros = 3 * List.of("", "k", "m").indexOf(count.group("unit"));
      BigDecimal keys = new BigDecimal(count.group("number")).movePointRight(zeros);
      if (keys.toBigInteger().bitLength() < Long.SIZE) {
        return keys.longValue();
      }
    }
    throw new IllegalArgumentException("expected a whole number such as 5000, 100k or 2M");
  }

  /// The fields of an object. As in the configuration file, upper and lower case are the same.
  private static Map<String, ?> object(@Nullable Object value, String what, List<String> keys)
      throws ConfigException {
    String names = String.join(", ", keys);
    if (!(value instanceof Map<?, ?> object)) {
      throw refused("%s must be an object with the keys %s".formatted(what, names));
    }
    Map<String, @Nullable Object> fields = new TreeMap<>();
    for (Map.Entry<?, ?> field : object.entrySet()) {
      String key = String.valueOf(field.getKey()).toLowerCase(Locale.ROOT);
      if (!keys.contains(key)) {
        throw refused(
            "%s has the unknown key %s; %s"
                .formatted(
                    what,
                    field.getKey(),
                    NearestName.to(key, keys)
                        .map("did you mean %s?"::formatted)
                        .orElse("its keys are " + names)));
      }
      require(!fields.containsKey(key), () -> "%s has %s twice".formatted(what, key));
      fields.put(key, field.getValue());
    }
    return fields;
  }
}

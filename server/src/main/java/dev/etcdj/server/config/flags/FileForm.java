package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.yaml.YamlDocument;
import dev.etcdj.server.config.yaml.YamlDocument.Plain;
import java.math.BigDecimal;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a configuration file holds for a value. Each form takes the text of the command line, and
/// also what etcd takes, which reads the file as JSON.
enum FileForm {
  TEXT("string", "text"),
  NUMBER("number", "a whole number such as 1000"),
  /// A number is nanoseconds.
  NANOS("duration", "a duration such as 500ms or 1h30m"),
  BOOL("bool", "true or false"),
  LIST("list of strings", "a list such as [a, b]");

  private final String label;
  private final String example;

  FileForm(String label, String example) {
    this.label = label;
    this.example = example;
  }

  /// Its name in errors.
  String label() {
    return label;
  }

  /// Describes a good value.
  String example() {
    return example;
  }

  /// The value as it would stand on the command line; null when it is of another kind.
  @Nullable String text(@Nullable Object value) {
    return switch (value) {
      case String text -> text;
      case Plain(String _, Boolean on) when this == BOOL -> on.toString();
      case Plain(String text, Number number) when this == NUMBER -> whole(number, "", text);
      case Plain(String text, Number number) when this == NANOS -> whole(number, "ns", text);
      case Plain plain -> plain.text();
      case List<?> list when this == LIST && list.stream().allMatch(FileForm::isScalar) ->
          list.stream().map(String::valueOf).collect(Collectors.joining(","));
      case null, default -> null;
    };
  }

  private static boolean isScalar(@Nullable Object value) {
    return YamlDocument.text(value) != null;
  }

  private static String whole(Number number, String unit, String otherwise) {
    try {
      return new BigDecimal(number.toString()).toBigIntegerExact() + unit;
    } catch (ArithmeticException fraction) {
      return otherwise;
    }
  }
}

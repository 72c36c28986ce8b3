package dev.etcdj.server.config.flags;

import java.math.BigDecimal;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a configuration file holds for a value. Other kinds are refused, as etcd does, which reads
/// the file as JSON: a number is not taken for a text, and a duration is a number of nanoseconds.
enum FileForm {
  TEXT("string") {
    @Override
    @Nullable String text(Object value) {
      return value instanceof String || value instanceof Character ? value.toString() : null;
    }
  },
  NUMBER("number") {
    @Override
    @Nullable String text(Object value) {
      return whole(value);
    }
  },
  NANOS("number of nanoseconds") {
    @Override
    @Nullable String text(Object value) {
      String number = whole(value);
      return number == null ? null : number + "ns";
    }
  },
  BOOL("bool") {
    @Override
    @Nullable String text(Object value) {
      if (value instanceof Character letter) {
        return Boolean.toString(letter == 'y' || letter == 'Y');
      }
      return value instanceof Boolean ? value.toString() : null;
    }
  },
  LIST("list of strings") {
    @Override
    @Nullable String text(Object value) {
      return value instanceof List<?> list
              && list.stream().allMatch(each -> TEXT.text(each) != null)
          ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
          : null;
    }
  };

  private final String label;

  FileForm(String label) {
    this.label = label;
  }

  /// Its name in documentation and errors.
  String label() {
    return label;
  }

  /// The value as it would stand on the command line; null when it is of another kind.
  abstract @Nullable String text(Object value);

  private static @Nullable String whole(Object value) {
    if (!(value instanceof Number)) {
      return null;
    }
    try {
      return new BigDecimal(value.toString()).toBigIntegerExact().toString();
    } catch (ArithmeticException | NumberFormatException e) {
      return null;
    }
  }
}

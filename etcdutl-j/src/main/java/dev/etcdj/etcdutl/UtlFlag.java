package dev.etcdj.etcdutl;

import dev.etcdj.server.config.Durations;
import java.math.BigInteger;

/// A flag of a command, or of all of them.
///
/// @param letter one-letter form; 0: none
/// @param fallback value when it is not given
/// @param required whether the command does nothing without it
record UtlFlag(
    String name, char letter, Kind kind, String fallback, boolean required, String help) {

  /// What a value looks like, named as in help texts.
  enum Kind {
    SWITCH(""),
    STRING("string"),
    INT("int"),
    UINT("uint"),
    DURATION("duration");

    private final String word;

    Kind(String word) {
      this.word = word;
    }

    /// Empty where no value is needed.
    String word() {
      return word;
    }
  }

  static UtlFlag of(String name, Kind kind, String fallback, String help) {
    return new UtlFlag(name, (char) 0, kind, fallback, false, help);
  }

  static UtlFlag required(String name, String help) {
    return new UtlFlag(name, (char) 0, Kind.STRING, "", true, help);
  }

  static UtlFlag help(String command) {
    return new UtlFlag("help", 'h', Kind.SWITCH, "false", false, "help for " + command);
  }

  /// @throws UtlFailure in the words of Go's flags, when `value` is none for this flag
  void check(String value) throws UtlFailure {
    String reason = reasonAgainst(value);
    if (reason != null) {
      String shown = letter == 0 ? "--" + name : "-" + letter + ", --" + name;
      throw UtlFailure.misread(
          "invalid argument \"%s\" for \"%s\" flag: %s".formatted(value, shown, reason));
    }
  }

  private @org.jspecify.annotations.Nullable String reasonAgainst(String value) {
    return switch (kind) {
      case STRING -> null;
      case SWITCH ->
          value.matches("1|t|T|TRUE|true|True|0|f|F|FALSE|false|False")
              ? null
              : "strconv.ParseBool: parsing \"%s\": invalid syntax".formatted(value);
      case INT -> number("ParseInt", value, "[+-]?[0-9]+", Long.MIN_VALUE);
      case UINT -> number("ParseUint", value, "[0-9]+", 0);
      case DURATION -> {
        try {
          var _ = Durations.parse(value);
          yield null;
        } catch (IllegalArgumentException e) {
          yield e.getMessage();
        }
      }
    };
  }

  private static @org.jspecify.annotations.Nullable String number(
      String parser, String value, String form, long least) {
    if (!value.matches(form)) {
      return "strconv.%s: parsing \"%s\": invalid syntax".formatted(parser, value);
    }
    BigInteger number = new BigInteger(value);
    // A revision is signed, so larger unsigned numbers have no use either.
    return number.bitLength() > 63 || number.compareTo(BigInteger.valueOf(least)) < 0
        ? "strconv.%s: parsing \"%s\": value out of range".formatted(parser, value)
        : null;
  }
}

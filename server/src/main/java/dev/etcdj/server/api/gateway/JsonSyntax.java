package dev.etcdj.server.api.gateway;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.BitSet;

/// Follows a JSON text byte by byte to the end of its first value. What is wrong is told at the
/// first byte that cannot be right, in the words of Go's library.
final class JsonSyntax {
  /// What a byte means.
  enum Step {
    /// The value goes on.
    MORE,
    /// The value ends with this byte.
    END,
    /// The value, a number, has ended before this byte.
    END_BEFORE
  }

  private enum State {
    VALUE,
    VALUE_OR_END,
    KEY,
    KEY_OR_END,
    AFTER_KEY,
    AFTER_VALUE,
    STRING,
    ESCAPE,
    HEX,
    LITERAL,
    MINUS,
    ZERO,
    INTEGER,
    POINT,
    FRACTION,
    EXPONENT,
    EXPONENT_SIGN,
    EXPONENT_DIGITS
  }

  /// As deep as a gRPC request may be. Reading goes as deep in calls.
  private static final int MAX_DEPTH = 1_000;

  private static final String ESCAPES = "bfnrt\\/\"";

  private State state = State.VALUE;
  // For each open value whether it is an object; the others are arrays.
  private final BitSet objects = new BitSet();
  private int depth;
  private boolean inKey;
  private int hexDigits;
  private String literal = "";
  private int matched;

  static boolean isSpace(int c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
  }

  /// Whether the text may end here: nothing but white space was there, or a number that is
  /// complete.
  boolean mayEnd() {
    return depth == 0
        && switch (state) {
          case VALUE, ZERO, INTEGER, FRACTION, EXPONENT_DIGITS -> true;
          default -> false;
        };
  }

  /// Takes the next byte.
  ///
  /// @throws EtcdException when it cannot stand there
  Step next(int c) {
    switch (state) {
      case VALUE, VALUE_OR_END, KEY, KEY_OR_END, AFTER_KEY, AFTER_VALUE -> {
        return isSpace(c) ? Step.MORE : between(c);
      }
      case STRING -> {
        return inString(c);
      }
      case ESCAPE -> {
        if (c == 'u') {
          state = State.HEX;
          hexDigits = 0;
        } else if (ESCAPES.indexOf(c) >= 0) {
          state = State.STRING;
        } else {
          throw wrong(c, "in string escape code");
        }
      }
      case HEX -> {
        if (Character.digit(c, 16) < 0) {
          throw wrong(c, "in \\u hexadecimal character escape");
        }
        if (++hexDigits == 4) {
          state = State.STRING;
        }
      }
      case LITERAL -> {
        if (c != literal.charAt(matched)) {
          throw wrong(
              c, "in literal " + literal + " (expecting " + quoted(literal.charAt(matched)) + ")");
        }
        return ++matched == literal.length() ? valueEnds() : Step.MORE;
      }
      case MINUS, ZERO, INTEGER, POINT, FRACTION, EXPONENT, EXPONENT_SIGN, EXPONENT_DIGITS -> {
        return inNumber(c);
      }
    }
    return Step.MORE;
  }

  private Step between(int c) {
    switch (state) {
      case VALUE_OR_END -> {
        return c == ']' ? close() : begin(c);
      }
      case KEY, KEY_OR_END -> {
        if (c == '}' && state == State.KEY_OR_END) {
          return close();
        }
        if (c != '"') {
          throw wrong(c, "looking for beginning of object key string");
        }
        inKey = true;
        state = State.STRING;
      }
      case AFTER_KEY -> {
        if (c != ':') {
          throw wrong(c, "after object key");
        }
        state = State.VALUE;
      }
      case AFTER_VALUE -> {
        boolean object = objects.get(depth);
        if (c == (object ? '}' : ']')) {
          return close();
        }
        if (c != ',') {
          throw wrong(c, object ? "after object key:value pair" : "after array element");
        }
        state = object ? State.KEY : State.VALUE;
      }
      default -> {
        return begin(c);
      }
    }
    return Step.MORE;
  }

  private Step begin(int c) {
    switch (c) {
      case '{' -> open(true, State.KEY_OR_END);
      case '[' -> open(false, State.VALUE_OR_END);
      case '"' -> {
        inKey = false;
        state = State.STRING;
      }
      case 't' -> begin("true");
      case 'f' -> begin("false");
      case 'n' -> begin("null");
      case '-' -> state = State.MINUS;
      case '0' -> state = State.ZERO;
      default -> {
        if (!isDigit(c)) {
          throw wrong(c, "looking for beginning of value");
        }
        state = State.INTEGER;
      }
    }
    return Step.MORE;
  }

  private void begin(String word) {
    state = State.LITERAL;
    literal = word;
    matched = 1;
  }

  private void open(boolean object, State inside) {
    if (depth == MAX_DEPTH) {
      throw error("exceeded max depth");
    }
    objects.set(++depth, object);
    state = inside;
  }

  private Step close() {
    depth--;
    return valueEnds();
  }

  private Step valueEnds() {
    state = State.AFTER_VALUE;
    return depth == 0 ? Step.END : Step.MORE;
  }

  private Step inString(int c) {
    if (c == '\\') {
      state = State.ESCAPE;
    } else if (c == '"') {
      if (!inKey) {
        return valueEnds();
      }
      state = State.AFTER_KEY;
    } else if (c < ' ') {
      throw wrong(c, "in string literal");
    }
    return Step.MORE;
  }

  private Step inNumber(int c) {
    boolean digit = isDigit(c);
    switch (state) {
      case MINUS -> {
        require(digit, c, "in numeric literal");
        state = c == '0' ? State.ZERO : State.INTEGER;
      }
      case POINT -> {
        require(digit, c, "after decimal point in numeric literal");
        state = State.FRACTION;
      }
      case EXPONENT, EXPONENT_SIGN -> {
        if (state == State.EXPONENT && (c == '+' || c == '-')) {
          state = State.EXPONENT_SIGN;
        } else {
          require(digit, c, "in exponent of numeric literal");
          state = State.EXPONENT_DIGITS;
        }
      }
      default -> {
        if (digit && state != State.ZERO) {
          return Step.MORE;
        }
        if (c == '.' && (state == State.ZERO || state == State.INTEGER)) {
          state = State.POINT;
        } else if ((c == 'e' || c == 'E') && state != State.EXPONENT_DIGITS) {
          state = State.EXPONENT;
        } else {
          return valueEnds() == Step.END ? Step.END_BEFORE : next(c);
        }
      }
    }
    return Step.MORE;
  }

  private static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  private static void require(boolean right, int c, String where) {
    if (!right) {
      throw wrong(c, where);
    }
  }

  private static EtcdException wrong(int c, String where) {
    return error("invalid character " + quoted(c) + " " + where);
  }

  /// The text ends in the middle of a value.
  static EtcdException cutOff() {
    return error("unexpected EOF");
  }

  static EtcdException error(String text) {
    return new EtcdException(RpcError.Code.INVALID_ARGUMENT, text);
  }

  private static String quoted(int c) {
    String text =
        switch (c) {
          case '\'' -> "\\'";
          case '\\' -> "\\\\";
          case '\b' -> "\\b";
          case '\f' -> "\\f";
          case '\n' -> "\\n";
          case '\r' -> "\\r";
          case '\t' -> "\\t";
          default ->
              c < ' ' || c == 0x7f ? "\\x%02x".formatted(c) : String.valueOf((char) (c & 0xff));
        };
    return "'" + text + "'";
  }
}

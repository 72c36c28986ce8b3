package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.etcdctl.text.RawText;
import java.util.Locale;

/// Arguments that several commands read alike.
final class Parse {
  private Parse() {}

  /// Refuses any other number of arguments with `complaint`.
  static void count(Arguments arguments, int wanted, String complaint) {
    if (arguments.size() != wanted) {
      throw new Failure(Failure.BAD_ARGS, complaint);
    }
  }

  /// A name or a password. The API has them as strings, which must be UTF-8.
  ///
  /// @throws Failure with `exitCode` and etcdctl's text when it is not
  static String utf8(String text, int exitCode) {
    if (!RawText.isUtf8(text)) {
      throw new Failure(
          exitCode,
          "rpc error: code = Internal desc = grpc: error while marshaling: string field contains"
              + " invalid UTF-8");
    }
    return text;
  }

  /// The name of a user or a role that is argument `index`.
  static String name(Arguments arguments, int index) {
    return utf8(arguments.at(index), Failure.ERROR);
  }

  /// A lease id in hexadecimal.
  ///
  /// @param complaint format of the error line, with `%s` for the reason
  static long leaseId(String text, String complaint) {
    try {
      return GoText.parseInt(text, 16);
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, String.format(Locale.ROOT, complaint, e.getMessage()));
    }
  }

  /// Whether `--consistency` asks for a serializable answer.
  static boolean serializable(Arguments arguments) {
    String consistency = arguments.text("consistency");
    return switch (consistency) {
      case "l" -> false;
      case "s" -> true;
      default ->
          throw new Failure(
              Failure.BAD_FEATURE, "unknown consistency flag " + GoText.quote(consistency));
    };
  }

  /// The range that a key, an optional end, `--prefix` and `--from-key` stand for.
  static KeyRange range(Arguments arguments) {
    boolean prefix = arguments.is("prefix");
    boolean fromKey = arguments.is("from-key");
    if (prefix && fromKey) {
      throw new Failure(
          Failure.BAD_ARGS,
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.size() > 1 && (prefix || fromKey)) {
      throw new Failure(
          Failure.BAD_ARGS,
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    ByteString key = RawText.bytes(arguments.at(0));
    if (prefix) {
      return KeyRange.prefix(key);
    }
    if (fromKey) {
      return KeyRange.from(key);
    }
    return arguments.size() > 1
        ? KeyRange.of(key, RawText.bytes(arguments.at(1)))
        : KeyRange.single(key);
  }
}

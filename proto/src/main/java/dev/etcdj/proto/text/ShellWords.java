package dev.etcdj.proto.text;

import java.util.regex.Pattern;

/// Quotes the words of a command that an operator may paste into any POSIX shell, such as dash.
public final class ShellWords {
  private static final Pattern PLAIN = Pattern.compile("[\\w@%+:,./-][\\w@%+=:,./-]*");

  /// A command substitution drops the newlines at its end, so this takes the last character of the
  /// shell's field separators: space, tab and newline.
  private static final String NEWLINE = "${IFS#??}";

  private ShellWords() {}

  /// Returns one word that the shell expands to exactly `text`. The word has only printable
  /// characters, so it is also safe on a terminal. No argument can hold a NUL, so a shell drops it.
  public static String quote(String text) {
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    String quoted = text.replace("'", "'\\''");
    return "'" + SafeText.escape(quoted, point -> "'\"" + expansion(point) + "\"'") + "'";
  }

  private static String expansion(int point) {
    if (point == '\n') {
      return NEWLINE;
    }
    StringBuilder octal = new StringBuilder();
    for (byte next : SafeText.bytes(point).toByteArray()) {
      octal.append('\\').append(Integer.toOctalString(next & 0xff));
    }
    return "$(printf '" + octal + "')";
  }
}

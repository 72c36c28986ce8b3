package dev.etcdj.server.observability.debug;

import java.util.ArrayList;
import java.util.List;

/// Removes the secrets from a member's command line, before it is logged or served.
public final class SecretArguments {
  private static final String REDACTED = "REDACTED";

  private SecretArguments() {}

  /// Returns the arguments without passwords, and without the credentials in URLs.
  public static List<String> redact(List<String> arguments) {
    List<String> shown = new ArrayList<>();
    String previous = "";
    for (String argument : arguments) {
      String[] sides = argument.split("=", 2);
      String own = sides.length == 2 ? sides[0] + "=" + redact(sides[0], sides[1]) : argument;
      shown.add(redact(previous, own));
      previous = argument;
    }
    return shown;
  }

  private static String redact(String flag, String value) {
    if (flag.matches("-[^=]*password")) {
      return REDACTED;
    }
    return flag.matches("-[^=]*user")
        ? value.replaceFirst("(?s):.*", ":" + REDACTED)
        : value.replaceAll("://[^/]*@", "://" + REDACTED + "@");
  }
}

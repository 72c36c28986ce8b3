package dev.etcdj.conformance;

import java.util.TreeMap;
import java.util.regex.Pattern;

/// What HTTP has answered, as far as it can be compared: without white space between the parts of
/// its JSON, which etcd changes from build to build, and without what belongs to one server.
///
/// @param headers by lower-case name
record HttpAnswer(int status, TreeMap<String, String> headers, String body) {
  /// Of one connection, or of how the length is told.
  private static final Pattern UNCOMPARED_HEADERS =
      Pattern.compile("date|content-length|transfer-encoding|connection|:status");

  /// Ids are made of addresses and times, and no other number here is as long.
  private static final Pattern LONG_NUMBERS = Pattern.compile("\"\\d{17,20}\"");

  private static final Pattern OWN_VALUES =
      Pattern.compile(
          "\"(raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse|remaining_bytes"
              + "|blob|token)\":\"[^\"]*\"");

  /// Of the whole store's file.
  private static final Pattern FILE_HASH = Pattern.compile("\"hash\":\\d+\\}");

  private static final Pattern PORTS = Pattern.compile("127\\.0\\.0\\.1:\\d+");

  static HttpAnswer of(int status, java.net.http.HttpHeaders headers, String body) {
    TreeMap<String, String> compared = new TreeMap<>();
    headers
        .map()
        .forEach(
            (name, values) -> {
              if (!UNCOMPARED_HEADERS.matcher(name).matches()) {
                compared.put(name, String.join(", ", values));
              }
            });
    String text = OWN_VALUES.matcher(compact(body)).replaceAll("\"$1\":*");
    text = FILE_HASH.matcher(text).replaceAll("\"hash\":*}");
    text = LONG_NUMBERS.matcher(text).replaceAll("\"id\"");
    return new HttpAnswer(status, compared, PORTS.matcher(text).replaceAll("address"));
  }

  /// Keeps the status, the headers and the code of an error.
  HttpAnswer withoutMessage() {
    return new HttpAnswer(
        status, headers, body.replaceFirst("\"message\":\".+\"", "\"message\":*"));
  }

  /// Without the spaces outside of strings, and with plain ones inside.
  private static String compact(String json) {
    StringBuilder text = new StringBuilder();
    boolean quoted = false;
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      if (c == '"' && (i == 0 || json.charAt(i - 1) != '\\')) {
        quoted = !quoted;
      }
      if (quoted || c != ' ') {
        text.append(c == '\u00a0' ? ' ' : c);
      }
    }
    return text.toString();
  }
}

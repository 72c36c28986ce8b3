package dev.etcdj.conformance;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// One line of `http.txt`: `VERB METHOD PATH [Header: value] BODY`, of which verb, headers and body
/// may be missing.
record HttpStep(
    Verb verb, int count, String method, String path, Map<String, String> headers, String body) {
  /// What is done with the request.
  enum Verb {
    /// It is asked, and the answers are compared.
    ASK,
    /// The body is no valid request. The responses are compared without the error's text.
    MALFORMED,
    /// So many lines of the answer are compared, then the client goes.
    FIRST,
    /// It is asked, and will be answered later: compared at the end of the script's paragraph.
    BEGIN,
    /// It is asked until the answer's count is this.
    UNTIL
  }

  private static final Pattern LINE =
      Pattern.compile(
          "(?:(FIRST|UNTIL) (\\d+) |(BEGIN|MALFORMED) )?([A-Z]+) (\\S+)((?: \\[[A-Z][^\\]]*: [^\\]]*\\])*)(?: (.*))?");
  private static final Pattern HEADER = Pattern.compile("\\[([^:\\]]+): ([^\\]]*)\\]");

  /// The paragraphs of the script.
  static List<List<HttpStep>> script() throws IOException {
    try (InputStream in = HttpStep.class.getResourceAsStream("http.txt")) {
      if (in == null) {
        throw new IOException("no http.txt");
      }
      List<List<HttpStep>> paragraphs = new ArrayList<>();
      paragraphs.add(new ArrayList<>());
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        if (line.isBlank()) {
          paragraphs.add(new ArrayList<>());
        } else if (!line.startsWith("#")) {
          paragraphs.getLast().add(parse(line));
        }
      }
      return paragraphs;
    }
  }

  private static HttpStep parse(String line) {
    Matcher parts = LINE.matcher(line);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not a step: " + line);
    }
    Map<String, String> headers = new TreeMap<>();
    Matcher header = HEADER.matcher(parts.group(6));
    while (header.find()) {
      headers.put(header.group(1), header.group(2));
    }
    boolean counts = parts.group(1) != null;
    String name = parts.group(counts ? 1 : 3);
    Verb verb = name == null ? Verb.ASK : Verb.valueOf(name);
    return new HttpStep(
        verb,
        counts ? Integer.parseInt(parts.group(2)) : 0,
        parts.group(4),
        parts.group(5),
        headers,
        parts.group(7) == null ? "" : parts.group(7));
  }
}

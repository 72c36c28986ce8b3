package dev.etcdj.server.cluster.version;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Major and minor of a version; the rest does not count between members.
public record ReleaseNumber(int major, int minor) implements Comparable<ReleaseNumber> {
  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(\\.\\d+(-[^+]*)?(\\+.*)?)?");

  /// What `3.7`, `3.7.1` or `3.7.0-rc.1` says (CLUS-141); null for anything else.
  public static @Nullable ReleaseNumber parse(String text) {
    Matcher matcher = TEXT.matcher(text);
    return matcher.matches()
        ? new ReleaseNumber(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2)))
        : null;
  }

  /// Whether a cluster may go from here to `target`: one minor version down (CLUS-140).
  public boolean mayGoDownTo(ReleaseNumber target) {
    return target.major == major && target.minor == minor - 1;
  }

  @Override
  public int compareTo(ReleaseNumber other) {
    return major != other.major
        ? Integer.compare(major, other.major)
        : Integer.compare(minor, other.minor);
  }

  /// As cluster versions are stored: `3.7.0`.
  public String clusterVersion() {
    return major + "." + minor + ".0";
  }

  /// `3.7`
  @Override
  public String toString() {
    return major + "." + minor;
  }
}

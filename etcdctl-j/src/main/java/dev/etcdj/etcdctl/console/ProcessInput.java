package dev.etcdj.etcdctl.console;

import dev.etcdj.etcdctl.text.RawText;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The arguments and `ETCDCTL_*` variables of this process, as the bytes that it was given.
///
/// The JVM decodes both with the charset of its locale, and replaces each byte that does not fit.
/// So whatever is not ASCII is read again from `/proc`, as [RawText].
public final class ProcessInput {
  private ProcessInput() {}

  /// The arguments behind the main class.
  ///
  /// @param decoded as the JVM passed them to `main`
  /// @throws Failure when bytes were replaced and cannot be read again
  public static List<String> arguments(List<String> decoded) {
    if (areAscii(decoded)) {
      return decoded;
    }
    List<String> all = read("/proc/self/cmdline");
    List<String> raw = all.subList(Math.max(0, all.size() - decoded.size()), all.size());
    // They differ when the JVM took its arguments from an @file.
    if (!asciiParts(raw).equals(asciiParts(decoded))) {
      decoded.forEach(argument -> requireIntact(argument, "an argument"));
      return decoded;
    }
    return List.copyOf(raw);
  }

  /// The environment, with exact values for the variables of this program.
  ///
  /// @param decoded as the JVM has it
  /// @throws Failure when bytes were replaced and cannot be read again
  public static Map<String, String> environment(Map<String, String> decoded) {
    Map<String, String> exact = new HashMap<>(decoded);
    for (Map.Entry<String, String> variable : exact.entrySet()) {
      String name = variable.getKey();
      if (name.startsWith("ETCDCTL_") && !RawText.isAscii(variable.getValue())) {
        variable.setValue(variable(name, variable.getValue()));
      }
    }
    return exact;
  }

  private static String variable(String name, String decoded) {
    for (String entry : read("/proc/self/environ")) {
      if (entry.startsWith(name + "=")) {
        return entry.substring(name.length() + 1);
      }
    }
    requireIntact(decoded, name);
    return decoded;
  }

  private static boolean areAscii(List<String> texts) {
    for (String text : texts) {
      if (!RawText.isAscii(text)) {
        return false;
      }
    }
    return true;
  }

  /// Each text up to its first character that is not ASCII.
  private static List<String> asciiParts(List<String> texts) {
    return texts.stream().map(text -> text.split("\\P{ASCII}", 2)[0]).toList();
  }

  private static void requireIntact(String text, String what) {
    if (text.indexOf('\uFFFD') >= 0) {
      throw new Failure(
          Failure.BAD_ARGS,
          what + " is not valid in this locale, and /proc does not have its bytes");
    }
  }

  /// The strings of a file, each of which ends with a zero byte; none when it cannot be read.
  private static List<String> read(String file) {
    byte[] bytes;
    try (InputStream in = new FileInputStream(file)) {
      bytes = in.readAllBytes();
    } catch (IOException e) {
      return List.of();
    }
    List<String> strings = new ArrayList<>();
    int start = 0;
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] == 0) {
        strings.add(RawText.decode(Arrays.copyOfRange(bytes, start, i)));
        start = i + 1;
      }
    }
    return strings;
  }
}

package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ConfigException;
import java.nio.file.Path;

/// Prints the bytes of `memory-limit` in a configuration file, or nothing. The launcher needs them
/// for the heap, before the member's JVM starts.
final class ConfigFileLimit {
  private ConfigFileLimit() {}

  /// @param arguments the file
  /// @throws ConfigException if the file is wrong; the launcher leaves it to the member to say so
  public static void main(String[] arguments) throws ConfigException {
    ConfigFile.read(Path.of(arguments[0])).given().stream()
        .filter(given -> given.flag().name().equals("memory-limit"))
        .forEach(given -> System.out.println(given.value()));
  }
}

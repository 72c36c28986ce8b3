package dev.etcdj.server.main;

import java.security.Security;

/// Limits the JVM's cache of host names to one second.
///
/// By default the JVM keeps an address for 30 s and a failed lookup for 10 s. A peer that comes
/// back at another address, as a pod does, would stay out of the cluster for that long. The
/// settings are the whole JVM's, so an embedded member leaves them to its host program.
final class NameCache {
  private static final String SECONDS = "1";

  private NameCache() {}

  /// Must run before the first lookup, when the JVM reads the settings. An operator can choose
  /// other times with the JDK's system properties.
  static void limit() {
    Security.setProperty(
        "networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", SECONDS));
    Security.setProperty(
        "networkaddress.cache.negative.ttl",
        System.getProperty("sun.net.inetaddr.negative.ttl", SECONDS));
  }
}

package dev.etcdj.proto.x509;

/// Raises the limits of the JDK's TLS to Go's. By default the JDK refuses a handshake message above
/// 32 KiB and a chain of more than 8 or 10 certificates, before any trust manager is asked.
///
/// The limits are system properties, which the JDK reads once, when TLS is first used in the JVM.
/// So the launchers also set them, in `bin/lib/jvm-access.options`.
public final class HandshakeLimits {
  /// Go's limit for a Certificate message.
  public static final int MESSAGE_BYTES = 256 << 10;

  /// Go has no such limit. This many certificates do not fit into [#MESSAGE_BYTES].
  private static final int CHAIN_LENGTH = 4096;

  private static final String MESSAGE_PROPERTY = "jdk.tls.maxHandshakeMessageSize";
  private static final String CHAIN_PROPERTY = "jdk.tls.maxCertificateChainLength";

  private HandshakeLimits() {}

  /// Sets each limit that the user has not set, for the whole JVM.
  public static void raise() {
    System.getProperties().putIfAbsent(MESSAGE_PROPERTY, Integer.toString(MESSAGE_BYTES));
    System.getProperties().putIfAbsent(CHAIN_PROPERTY, Integer.toString(CHAIN_LENGTH));
  }

  /// Adds the remedy to an error message of the JDK that a limit below Go's has caused.
  public static String explain(String error) {
    String remedy = "; start the JVM with -D%s=%s";
    if (error.contains("exceeds the maximum allowed size")
        && !error.endsWith("(" + MESSAGE_BYTES + ")")) {
      return error + remedy.formatted(MESSAGE_PROPERTY, MESSAGE_BYTES);
    }
    if (error.contains("exceeds the maximum allowed length")
        && !error.endsWith("(" + CHAIN_LENGTH + ")")) {
      return error + remedy.formatted(CHAIN_PROPERTY, CHAIN_LENGTH);
    }
    return error;
  }
}

package dev.etcdj.etcdctl.console;

/// The name by which the user called this program.
public final class ProgramName {
  /// The launcher sets it to its own path.
  private static final String PROPERTY = "etcdj.program";

  private ProgramName() {}

  /// Returns the name, or `fallback` if no launcher started this JVM.
  public static String or(String fallback) {
    String path = System.getProperty(PROPERTY, fallback);
    return path.substring(path.lastIndexOf('/') + 1);
  }
}

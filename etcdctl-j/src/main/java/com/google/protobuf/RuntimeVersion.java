package com.google.protobuf;

/// Stands in for protobuf's class of this name, in the command line client only.
///
/// Each generated message asks it whether the library fits the generator. Here the build takes both
/// from one version, and the original loads the JDK's locale data to format that version: a seventh
/// of the time of a short command.
public final class RuntimeVersion {
  /// Where generated code comes from.
  public enum RuntimeDomain {
    PUBLIC
  }

  private RuntimeVersion() {}

  /// Accepts every version.
  public static void validateProtobufGencodeVersion(
      RuntimeDomain domain, int major, int minor, int patch, String suffix, String location) {}
}

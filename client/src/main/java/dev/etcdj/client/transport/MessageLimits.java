package dev.etcdj.client.transport;

/// The maximum sizes of requests and responses.
///
/// @param requestBytes a larger request fails before it is sent
/// @param responseBytes a larger response fails the call
public record MessageLimits(int requestBytes, int responseBytes) {
  /// 2 MiB for requests, and no limit for responses.
  public static final MessageLimits DEFAULT = new MessageLimits(2 * 1024 * 1024, Integer.MAX_VALUE);
}

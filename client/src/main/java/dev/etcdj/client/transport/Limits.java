package dev.etcdj.client.transport;

/// The earlier name of [MessageLimits].
///
/// @param requestBytes a larger request fails before it is sent
/// @param responseBytes a larger response fails the call
/// @deprecated use [MessageLimits]
@Deprecated
public record Limits(int requestBytes, int responseBytes) {
  /// See [MessageLimits#DEFAULT].
  public static final Limits DEFAULT =
      new Limits(MessageLimits.DEFAULT.requestBytes(), MessageLimits.DEFAULT.responseBytes());

  /// The same sizes under the present name.
  public MessageLimits toMessageLimits() {
    return new MessageLimits(requestBytes, responseBytes);
  }
}

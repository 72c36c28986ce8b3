package dev.etcdj.client.transport;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The settings that apply to each call.
///
/// ```java
/// Client impatient = client.with(client.settings().withTimeout(Duration.ofMillis(200)));
/// ```
///
/// @param timeout the timeout of a unary call, including its retries; null for no timeout. It does
///     not apply to watches, lease keepalives or snapshots
/// @param requireLeader whether a member that has no leader rejects the call instead of waiting for
///     one (metadata `hasleader`, WATCH-100)
public record CallSettings(@Nullable Duration timeout, boolean requireLeader) {
  /// Changes the timeout.
  public CallSettings withTimeout(@Nullable Duration value) {
    return new CallSettings(value, requireLeader);
  }

  /// Changes whether a leader is required.
  public CallSettings withRequireLeader(boolean value) {
    return new CallSettings(timeout, value);
  }
}

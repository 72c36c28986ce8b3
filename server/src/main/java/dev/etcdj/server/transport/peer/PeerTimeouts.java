package dev.etcdj.server.transport.peer;

import dev.etcdj.server.config.TimingConfig;

/// How long a member waits for another one's side of a connection.
///
/// @param connectMillis bound on connecting (LIM-45)
/// @param readNanos silence after which a connection that owes bytes is closed (LIM-44)
/// @param writeNanos a connection that takes nothing for this long is closed (LIM-44)
public record PeerTimeouts(int connectMillis, long readNanos, long writeNanos) {

  /// As the settings have it; connecting may take an election timeout and a second.
  public static PeerTimeouts of(TimingConfig timing) {
    return new PeerTimeouts(
        1_000 + timing.electionMillis(), timing.peerReadNanos(), timing.peerWriteNanos());
  }
}

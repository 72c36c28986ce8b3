package dev.etcdj.core.consensus.peer;

import dev.etcdj.raft.message.Message;
import java.util.List;

/// Sends Raft messages to the other members, in order per peer and channel, and keeps their
/// addresses. It never blocks: if a queue is full, it drops the message and reports the peer as
/// unreachable.
public interface PeerTransport {
  /// Sends messages to their receivers. Only the Raft loop may call it.
  void send(List<Message> messages);

  /// Adds a peer with these URLs, or updates the URLs of a known peer.
  void addPeer(long id, List<String> urls);

  /// Removes a peer permanently.
  void removePeer(long id);

  /// Returns the time since which the stream to `id` has been active without interruption, in
  /// nanoseconds of the monotonic clock. Returns 0 if there is no active stream.
  long activeSince(long id);
}

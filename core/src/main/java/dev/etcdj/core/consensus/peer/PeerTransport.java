package dev.etcdj.core.consensus.peer;

import dev.etcdj.raft.message.Message;
import java.util.List;

/// Sends Raft messages to the other members, and stores their peer URLs.
///
/// As in etcd, there are two streams to each peer: one for appends and one for the other messages.
/// Messages on the same stream stay in order, but a message may overtake one on the other stream.
/// While no stream is open, messages are sent as single HTTP requests. No method blocks: if a send
/// queue is full, the transport drops the message and reports the peer to Raft as unreachable.
public interface PeerTransport {
  /// Sends each message to the member that it is addressed to. Only the Raft loop may call this
  /// method.
  void send(List<Message> messages);

  /// Adds a peer with these URLs, or updates the URLs of a known peer.
  void addPeer(long id, List<String> urls);

  /// Removes a peer permanently.
  void removePeer(long id);

  /// Returns the time at which the current connection to member `id` became active, in nanoseconds
  /// of the monotonic clock. Returns 0 if there is no active connection.
  long activeSince(long id);
}

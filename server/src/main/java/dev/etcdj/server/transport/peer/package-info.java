/// Implements etcd's peer protocol over HTTP/1.1, so that etcd-j and etcd can share a cluster.
///
/// Read in this order: [HttpPeerTransport] (sends), [PeerServer] and `RaftRoutes` (receive),
/// `RemotePeer` (one other member), `OutgoingStream` and `StreamReader` (the two ends of a stream),
/// then the formats: [RaftCodec], `MsgAppEncoder`, `MessageEncoder` and their decoders.
///
/// Each member dials two streams to every other member, and the dialed side writes to them.
/// `PostPipeline` sends messages that have no stream. `SnapshotSender` and `SnapshotReceiver`
/// transfer snapshots.
///
/// Other calls go through [PeerClient], which takes all URLs of a member. `UrlOrder` ranks them,
/// and [Dialer] connects to the first that accepts. `CallQueues` and `IdleConnections` make the
/// calls share a few connections. `MemberCalls`, in `core`, encodes etcd-j's own calls.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | raft-loop | queues messages, and flushes once per batch | nothing |
/// | event loops | encode, write, read, decode, call `PeerEvents` | nothing |
/// | one per transfer | copies the contents of a snapshot | the disk, the peer |
/// | peer-handshake | computes TLS handshakes | nothing |
/// | peer-resolve, one per name | resolves a host name | the name server |
///
/// None of these is a virtual thread. A virtual thread that waits for class initialization holds
/// its carrier, and a member must reach its peers even when no carrier is free.
///
/// There are limits on the messages and bytes queued per stream, the posts per peer, the snapshots
/// in flight, the senders that are not members, and the lengths of messages and bodies. A message
/// over a limit is dropped and its peer is reported as unreachable, so Raft sends it again.
@NullMarked
package dev.etcdj.server.transport.peer;

import org.jspecify.annotations.NullMarked;

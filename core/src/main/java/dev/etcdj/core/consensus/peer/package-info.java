/// Declares how a member reaches the other members.
///
/// [PeerTransport] carries Raft messages. [PeerCalls] carries requests that have a response, such
/// as a forwarded keepalive, and [MemberCalls] addresses them by member. No method blocks.
@NullMarked
package dev.etcdj.core.consensus.peer;

import org.jspecify.annotations.NullMarked;

/// Declares how a member reaches the other members.
///
/// [PeerTransport] carries Raft messages. [PeerCalls] sends an HTTP request, such as a forwarded
/// lease keepalive, to a list of URLs and returns the response. [MemberCalls] does the same for a
/// given member. No method blocks.
@NullMarked
package dev.etcdj.core.consensus.peer;

import org.jspecify.annotations.NullMarked;

/// Encodes and decodes log entries, commands and responses.
///
/// Read in this order: [Commands] (turns a request into a command), [EntryEncoder] and
/// [EntryDecoder] (normal entries), [V2Requests] (entries of etcd 3.5), [RaftpbConfChangeCodec]
/// (membership changes), [Replies] and [WatchReply] (responses built from stored bytes),
/// [ResponseHeaders].
///
/// The package starts no threads. Its classes are immutable or stateless, except [ResponseHeaders],
/// which is thread-safe, and [KeyRanges], which is not.
///
/// Invariants: stored key-values are copied into responses without being parsed. A request is
/// proposed with exactly the bytes that the client sent, so every member decodes the same request.
/// Only two kinds of request are changed first: [LeaseGrants] sets the TTL of a lease grant, and
/// [AuthCommands] replaces a password with its hash.
@NullMarked
package dev.etcdj.core.statemachine.wire;

import org.jspecify.annotations.NullMarked;

/// Encodes and decodes log entries, commands and responses.
///
/// Read in this order: [Commands] (turns a request into a command), [EntryEncoder] and
/// [EntryDecoder] (normal entries), [V2Requests] (entries of etcd 3.5), [RaftpbConfChangeCodec]
/// (membership changes), [Replies] and [WatchReply] (responses built from stored bytes),
/// [ResponseHeaders].
///
/// The package starts no threads. Its classes are immutable values or functions, except
/// [ResponseHeaders], which is thread-safe, and [KeyRanges], which is not.
///
/// Invariants: stored key-values are sent without being parsed. A request is proposed with the
/// bytes that the client sent, so every member decodes the same request. There are two exceptions:
/// [LeaseGrants] sets the TTL of a grant, and [AuthCommands] replaces a password with its hash.
@NullMarked
package dev.etcdj.core.statemachine.wire;

import org.jspecify.annotations.NullMarked;

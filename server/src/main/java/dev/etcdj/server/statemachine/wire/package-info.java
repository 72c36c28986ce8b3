/// From bytes to commands and from results to bytes.
///
/// Read in this order: [dev.etcdj.server.statemachine.wire.Commands] turns a request into what the
/// state machine executes; [dev.etcdj.server.statemachine.wire.EntryEncoder] and
/// [dev.etcdj.server.statemachine.wire.EntryDecoder] write and read the log's entries,
/// [dev.etcdj.server.statemachine.wire.RaftpbConfChangeCodec] those that change the members;
/// [dev.etcdj.server.statemachine.wire.WireMessage] is a response that writes itself,
/// [dev.etcdj.server.statemachine.wire.Replies] and [dev.etcdj.server.statemachine.wire.WatchReply]
/// are the ones that are put together from stored bytes, and
/// [dev.etcdj.server.statemachine.wire.ResponseHeaders] makes their headers.
///
/// Nothing here knows of calls, of a transport or of threads: all classes are immutable values or
/// functions, except [dev.etcdj.server.statemachine.wire.KeyRanges], which one caller fills and
/// asks.
///
/// Invariants: what was read from the store goes out as it is stored, without being parsed; a
/// request is proposed as the client sent it, so that it decodes to the same on every member.
@NullMarked
package dev.etcdj.server.statemachine.wire;

import org.jspecify.annotations.NullMarked;

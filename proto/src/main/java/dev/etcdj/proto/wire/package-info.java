/// Defines a message that writes its own protobuf encoding, and the range of a prefix.
///
/// The server's state machine builds each response as a [WireMessage], and its transport sends it.
@NullMarked
package dev.etcdj.proto.wire;

import org.jspecify.annotations.NullMarked;

package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import org.jspecify.annotations.Nullable;

/// A request as it came: parsed, and the bytes it was parsed from, which its keys and values alias.
///
/// @param refusal why it was not parsed, in which case `message` is empty
record Incoming<Q extends MessageLite>(Q message, byte[] bytes, @Nullable EtcdException refusal) {}

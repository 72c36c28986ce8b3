package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;

/// A request as it came: parsed, and the bytes it was parsed from, which its keys and values alias.
record Incoming<Q extends MessageLite>(Q message, byte[] bytes) {}

package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// Counts the reserved slots that the calls of one connection hold; see `OpenCalls`.
@OwnedBy("event-loop")
public final class ConnectionCalls {
  /// By [RequestClass].
  final int[] reservedSlots = new int[RequestClass.values().length];
}

package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;
import java.util.EnumMap;
import java.util.Map;

/// The open calls of one connection; see `OpenCalls`.
@OwnedBy("event-loop")
public final class ConnectionCalls {
  final Map<RequestClass, OpenCalls.Holder> holders = new EnumMap<>(RequestClass.class);
}

package dev.etcdj.client.watch;

import dev.etcdj.client.kv.KeyValue;
import org.jspecify.annotations.Nullable;

/// One change of one key.
///
/// @param kv the new pair; for a deletion, only `key` and `modRevision` are set
/// @param prevKv the previous pair, if it was requested, exists and is not compacted
/// Source: mvccpb.Event.
public record Event(Type type, KeyValue kv, @Nullable KeyValue prevKv) {
  /// The type of change.
  public enum Type {
    PUT,
    DELETE
  }

  static Event of(dev.etcdj.proto.mvccpb.Event wire) {
    return new Event(
        wire.getTypeValue() == 0 ? Type.PUT : Type.DELETE,
        KeyValue.of(wire.getKv()),
        wire.hasPrevKv() ? KeyValue.of(wire.getPrevKv()) : null);
  }
}

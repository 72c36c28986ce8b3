package dev.etcdj.client.kv;

import com.google.protobuf.ByteString;

/// A key with its value at one revision.
///
/// @param createRevision revision of the put that created it; 0 in a deletion's event
/// @param modRevision revision of the last change
/// @param version the number of puts since the key was created; 0 in a deletion's event
/// @param lease the ID of the attached lease; 0: none
/// Source: mvccpb.KeyValue.
public record KeyValue(
    ByteString key,
    long createRevision,
    long modRevision,
    long version,
    ByteString value,
    long lease) {
  /// Converts the protobuf message.
  public static KeyValue of(dev.etcdj.proto.mvccpb.KeyValue wire) {
    return new KeyValue(
        wire.getKey(),
        wire.getCreateRevision(),
        wire.getModRevision(),
        wire.getVersion(),
        wire.getValue(),
        wire.getLease());
  }
}

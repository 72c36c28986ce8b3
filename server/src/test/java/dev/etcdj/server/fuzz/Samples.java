package dev.etcdj.server.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.util.List;

/// The values that several targets encode as their seeds.
public final class Samples {
  private Samples() {}

  public static Entry entry(long term, long index) {
    return new Entry(term, index, EntryType.NORMAL, Bytes.wrap(FuzzTarget.bytes("data")));
  }

  /// One of each request that a Raft entry can hold.
  public static List<Message> requests() {
    Message.Builder entry = InternalRaftRequest.newBuilder();
    return entry.getDescriptorForType().getFields().stream()
        .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
        .filter(field -> field.getNumber() != InternalRaftRequest.HEADER_FIELD_NUMBER)
        .map(field -> filled(entry.newBuilderForField(field), 3))
        .toList();
  }

  /// A transaction that nests `levels` others.
  public static TxnRequest nestedTxn(int levels) {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    for (int level = 0; level < levels; level++) {
      txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build();
    }
    return txn;
  }

  /// Sets every field, down to `depth` levels of messages. Of a `oneof`, the first field is set.
  private static Message filled(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields().reversed()) {
      Object value =
          switch (field.getJavaType()) {
            case INT -> 7;
            case LONG -> 7L;
            case BOOLEAN -> true;
            case STRING -> "name";
            case BYTE_STRING -> ByteString.copyFromUtf8("key");
            case ENUM -> field.getEnumType().getValues().getLast();
            case MESSAGE ->
                depth == 0 ? null : filled(message.newBuilderForField(field), depth - 1);
            case FLOAT, DOUBLE -> null;
          };
      if (value != null) {
        message.setField(field, field.isRepeated() ? List.of(value) : value);
      }
    }
    return message.build();
  }
}

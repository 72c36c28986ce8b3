package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.mvcc.RangeView;
import dev.etcdj.mvcc.TxnView;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RangeStreamResponse;
import dev.etcdj.proto.etcdserverpb.ResponseOp;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The responses of the KV service, assembled from headers and key-values that are already
/// serialized. The size of a response is known without serializing it.
public final class Replies {
  private Replies() {}

  /// A `RangeResponse`. In a `RangeStream` call, `header` is null in every chunk except the last
  /// (KV-56).
  public record Range(
      byte @Nullable [] header, List<byte[]> kvs, boolean more, long count, int size)
      implements WireMessage {
    /// Creates a response for the serialized key-values in `kvs`, and computes its size.
    public Range(byte @Nullable [] header, List<byte[]> kvs, boolean more, long count) {
      this(header, kvs, more, count, size(header, kvs, more, count));
    }

    public Range(byte[] header, RangeResult result) {
      this(header, result.kvs(), result.more(), result.count());
    }

    private static int size(byte @Nullable [] header, List<byte[]> kvs, boolean more, long count) {
      long size = header == null ? 0 : bytesSize(RangeResponse.HEADER_FIELD_NUMBER, header);
      for (int i = 0; i < kvs.size(); i++) {
        size += bytesSize(RangeResponse.KVS_FIELD_NUMBER, kvs.get(i));
      }
      return capped(size + totalsSize(more, count));
    }

    @Override
    public int serializedSize() {
      return size;
    }

    @Override
    public long keyCount() {
      return count;
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      if (header != null) {
        out.writeByteArray(RangeResponse.HEADER_FIELD_NUMBER, header);
      }
      for (int i = 0; i < kvs.size(); i++) {
        out.writeByteArray(RangeResponse.KVS_FIELD_NUMBER, kvs.get(i));
      }
      writeTotals(out, more, count);
    }
  }

  /// A `RangeResponse` that copies its key-values directly from the store's memory when it is
  /// serialized. It must be serialized before `range` is closed, but its size can be read later
  /// too.
  public record RangeInPlace(byte[] header, RangeView range, int size) implements WireMessage {
    public RangeInPlace(byte[] header, RangeView range) {
      this(header, range, size(header, range));
    }

    private static int size(byte[] header, RangeView range) {
      long size = bytesSize(RangeResponse.HEADER_FIELD_NUMBER, header);
      for (int i = 0; i < range.size(); i++) {
        size += nestedSize(RangeResponse.KVS_FIELD_NUMBER, range.length(i));
      }
      return capped(size + totalsSize(range.more(), range.count()));
    }

    @Override
    public int serializedSize() {
      return size;
    }

    @Override
    public long keyCount() {
      return range.count();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(RangeResponse.HEADER_FIELD_NUMBER, header);
      for (int i = 0; i < range.size(); i++) {
        out.writeTag(RangeResponse.KVS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(range.length(i));
        out.write(range.keyValue(i));
      }
      writeTotals(out, range.more(), range.count());
    }
  }

  static int totalsSize(boolean more, long count) {
    return (more ? CodedOutputStream.computeBoolSize(RangeResponse.MORE_FIELD_NUMBER, true) : 0)
        + int64Size(RangeResponse.COUNT_FIELD_NUMBER, count);
  }

  static void writeTotals(CodedOutputStream out, boolean more, long count) throws IOException {
    if (more) {
      out.writeBool(RangeResponse.MORE_FIELD_NUMBER, true);
    }
    writeInt64(out, RangeResponse.COUNT_FIELD_NUMBER, count);
  }

  /// Caps `size` at [Integer#MAX_VALUE], the size limit of a gRPC message (LIM-3). This method does
  /// not throw. The code that sends the response treats that value as "too large" and fails the
  /// call.
  static int capped(long size) {
    return (int) Math.min(size, Integer.MAX_VALUE);
  }

  /// A `PutResponse`.
  public record Put(byte[] header, byte @Nullable [] prevKv) implements WireMessage {
    @Override
    public int serializedSize() {
      return bytesSize(PutResponse.HEADER_FIELD_NUMBER, header)
          + (prevKv == null ? 0 : bytesSize(PutResponse.PREV_KV_FIELD_NUMBER, prevKv));
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(PutResponse.HEADER_FIELD_NUMBER, header);
      if (prevKv != null) {
        out.writeByteArray(PutResponse.PREV_KV_FIELD_NUMBER, prevKv);
      }
    }
  }

  /// A `DeleteRangeResponse`.
  public record Delete(byte[] header, long deleted, List<byte[]> prevKvs, int size)
      implements WireMessage {
    public Delete(byte[] header, OpResult.DeleteRange result) {
      this(header, result.deleted(), result.prevKvs(), size(header, result));
    }

    private static int size(byte[] header, OpResult.DeleteRange result) {
      int size = bytesSize(DeleteRangeResponse.HEADER_FIELD_NUMBER, header);
      size += int64Size(DeleteRangeResponse.DELETED_FIELD_NUMBER, result.deleted());
      for (byte[] kv : result.prevKvs()) {
        size += bytesSize(DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, kv);
      }
      return size;
    }

    @Override
    public int serializedSize() {
      return size;
    }

    @Override
    public long keyCount() {
      return deleted;
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(DeleteRangeResponse.HEADER_FIELD_NUMBER, header);
      writeInt64(out, DeleteRangeResponse.DELETED_FIELD_NUMBER, deleted);
      for (byte[] kv : prevKvs) {
        out.writeByteArray(DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, kv);
      }
    }
  }

  /// A `TxnResponse`.
  public record Txn(byte[] header, boolean succeeded, List<Wrapped> responses, int size)
      implements WireMessage {
    public Txn(byte[] header, OpResult.Nested result) {
      this(header, result.succeeded(), wrap(result.responses()));
    }

    /// Creates a response that copies its key-values directly from the store's memory when it is
    /// serialized. It must be serialized before `txn` is closed.
    public Txn(byte[] header, TxnView txn) {
      this(header, txn.succeeded(), txn.ranges().stream().map(Txn::inPlace).toList());
    }

    Txn(byte[] header, boolean succeeded, List<Wrapped> responses) {
      this(header, succeeded, responses, size(header, succeeded, responses));
    }

    private static Wrapped inPlace(RangeView range) {
      return new Wrapped(
          ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
          new RangeInPlace(ResponseHeaders.revisionOnly(range.revision()), range));
    }

    private static List<Wrapped> wrap(List<OpResult> results) {
      List<Wrapped> responses = new ArrayList<>(results.size());
      for (OpResult result : results) {
        responses.add(
            switch (result) {
              case OpResult.Range range ->
                  new Wrapped(
                      ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
                      new Range(
                          ResponseHeaders.revisionOnly(range.result().revision()), range.result()));
              case OpResult.Put put ->
                  new Wrapped(
                      ResponseOp.RESPONSE_PUT_FIELD_NUMBER,
                      new Put(ResponseHeaders.revisionOnly(put.revision()), put.prevKv()));
              case OpResult.DeleteRange delete ->
                  new Wrapped(
                      ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER,
                      new Delete(ResponseHeaders.revisionOnly(delete.revision()), delete));
              case OpResult.Nested nested ->
                  new Wrapped(
                      ResponseOp.RESPONSE_TXN_FIELD_NUMBER, new Txn(ResponseHeaders.EMPTY, nested));
            });
      }
      return responses;
    }

    private static int size(byte[] header, boolean succeeded, List<Wrapped> responses) {
      long size = bytesSize(TxnResponse.HEADER_FIELD_NUMBER, header);
      size += succeeded ? CodedOutputStream.computeBoolSize(2, true) : 0;
      for (Wrapped response : responses) {
        size += nestedSize(TxnResponse.RESPONSES_FIELD_NUMBER, response.serializedSize());
      }
      return capped(size);
    }

    @Override
    public int serializedSize() {
      return size;
    }

    @Override
    public long keyCount() {
      long count = 0;
      for (int i = 0; i < responses.size(); i++) {
        count += responses.get(i).keyCount();
      }
      return count;
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(TxnResponse.HEADER_FIELD_NUMBER, header);
      if (succeeded) {
        out.writeBool(TxnResponse.SUCCEEDED_FIELD_NUMBER, true);
      }
      for (Wrapped response : responses) {
        writeNested(out, TxnResponse.RESPONSES_FIELD_NUMBER, response);
      }
    }
  }

  /// A message that wraps one other message: a `ResponseOp` or a `RangeStreamResponse`.
  public record Wrapped(int field, WireMessage inner) implements WireMessage {
    /// Wraps `range` in a `RangeStreamResponse`, as one chunk of a `RangeStream` call.
    public static Wrapped chunk(Range range) {
      return new Wrapped(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, range);
    }

    @Override
    public int serializedSize() {
      return nestedSize(field, inner.serializedSize());
    }

    @Override
    public long keyCount() {
      return inner.keyCount();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      writeNested(out, field, inner);
    }
  }

  static int bytesSize(int field, byte[] bytes) {
    return nestedSize(field, bytes.length);
  }

  static int nestedSize(int field, int length) {
    return capped(
        CodedOutputStream.computeTagSize(field)
            + CodedOutputStream.computeUInt32SizeNoTag(length)
            + (long) length);
  }

  private static void writeNested(CodedOutputStream out, int field, WireMessage message)
      throws IOException {
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(message.serializedSize());
    message.writeTo(out);
  }

  static int int64Size(int field, long value) {
    return value == 0 ? 0 : CodedOutputStream.computeInt64Size(field, value);
  }

  static void writeInt64(CodedOutputStream out, int field, long value) throws IOException {
    if (value != 0) {
      out.writeInt64(field, value);
    }
  }
}

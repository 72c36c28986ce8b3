package dev.etcdj.server.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.PagedRange;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseOp;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.util.List;

/// Responses of reads that are read from the store while they are written, a page at a time. Each
/// can be written once. Writing throws an `EtcdException` if a compaction passes its revision.
public final class PagedReplies {
  private PagedReplies() {}

  /// A `RangeResponse`.
  public static WireMessage range(byte[] header, PagedRange range) {
    long size =
        Replies.bytesSize(RangeResponse.HEADER_FIELD_NUMBER, header)
            + range.fieldBytes()
            + Replies.totalsSize(range.more(), range.count());
    return new Range(header, range, Replies.capped(size));
  }

  /// A `TxnResponse`.
  public static WireMessage txn(byte[] header, PagedRange.Txn txn) {
    return new Replies.Txn(
        header, txn.succeeded(), txn.ranges().stream().map(PagedReplies::response).toList());
  }

  private static Replies.Wrapped response(PagedRange range) {
    return new Replies.Wrapped(
        ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
        range(ResponseHeaders.revisionOnly(range.revision()), range));
  }

  private record Range(byte[] header, PagedRange range, int serializedSize) implements WireMessage {
    @Override
    public long keyCount() {
      return range.count();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(RangeResponse.HEADER_FIELD_NUMBER, header);
      for (List<byte[]> page = range.nextPage(); !page.isEmpty(); page = range.nextPage()) {
        for (byte[] keyValue : page) {
          out.writeByteArray(RangeResponse.KVS_FIELD_NUMBER, keyValue);
        }
      }
      Replies.writeTotals(out, range.more(), range.count());
    }
  }
}

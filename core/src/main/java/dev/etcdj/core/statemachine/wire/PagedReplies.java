package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.PagedRange;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseOp;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.util.List;

/// Builds responses to reads without holding all key-values in memory. Such a response fetches its
/// key-values from the store, one page at a time, while it is being serialized. It can be
/// serialized more than once. Serializing throws an `EtcdException` if the revision of the read has
/// been compacted meanwhile.
public final class PagedReplies {
  private PagedReplies() {}

  /// A response, and the key ranges that it reads from the store while it is being serialized.
  public record Reply(WireMessage message, List<PagedRange> ranges) {
    /// The maximum heap memory that the response uses while it is serialized.
    public long heapBytes() {
      return ranges.stream().mapToLong(PagedRange::sortedBytes).sum()
          + ranges.stream().mapToLong(PagedRange::maxPageBytes).max().orElse(0);
    }
  }

  /// Returns a `RangeResponse`.
  public static Reply range(byte[] header, PagedRange range) {
    return new Reply(message(header, range), List.of(range));
  }

  private static WireMessage message(byte[] header, PagedRange range) {
    long size =
        Replies.bytesSize(RangeResponse.HEADER_FIELD_NUMBER, header)
            + range.fieldBytes()
            + Replies.totalsSize(range.more(), range.count());
    return new Range(header, range, Replies.capped(size));
  }

  /// Returns a `TxnResponse`.
  public static Reply txn(byte[] header, PagedRange.Txn txn) {
    return new Reply(
        new Replies.Txn(
            header, txn.succeeded(), txn.ranges().stream().map(PagedReplies::response).toList()),
        txn.ranges());
  }

  private static Replies.Wrapped response(PagedRange range) {
    return new Replies.Wrapped(
        ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
        message(ResponseHeaders.revisionOnly(range.revision()), range));
  }

  private record Range(byte[] header, PagedRange range, int serializedSize) implements WireMessage {
    @Override
    public long keyCount() {
      return range.count();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      out.writeByteArray(RangeResponse.HEADER_FIELD_NUMBER, header);
      PagedRange.Cursor pages = range.cursor();
      for (List<byte[]> page = pages.nextPage(); !page.isEmpty(); page = pages.nextPage()) {
        for (byte[] keyValue : page) {
          out.writeByteArray(RangeResponse.KVS_FIELD_NUMBER, keyValue);
        }
      }
      Replies.writeTotals(out, range.more(), range.count());
    }
  }
}

package dev.etcdj.server.api.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;

/// The names of a contest: who takes part has a key below its name, and whose key was created first
/// owns it (CONC-4, CONC-6). A lock is such a contest, an election another.
///
/// @param prefix of the keys of all who take part
record Contest(ByteString prefix) {
  static Contest of(ByteString name) {
    return new Contest(name.concat(ByteString.copyFromUtf8("/")));
  }

  /// The key of who takes part with `lease`.
  ByteString key(long lease) {
    return prefix.concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  /// Behind the last of the keys. The prefix ends in a slash, so there is a next one.
  private ByteString end() {
    int last = prefix.size() - 1;
    return prefix
        .substring(0, last)
        .concat(ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(last) + 1)}));
  }

  /// Reads the key that was created first.
  RequestOp first() {
    return range(all().setSortOrder(RangeRequest.SortOrder.ASCEND));
  }

  /// Reads the last key that was created before `revision`.
  RequestOp lastBefore(long revision) {
    return range(
        all()
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setMaxCreateRevision(revision - 1)
            .setKeysOnly(true));
  }

  private RangeRequest.Builder all() {
    return RangeRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(end())
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setLimit(1);
  }

  /// Watches all of them for new values.
  WatchCreateRequest puts(long fromRevision) {
    return WatchCreateRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(end())
        .setStartRevision(fromRevision)
        .addFilters(WatchCreateRequest.FilterType.NODELETE)
        .build();
  }

  static RequestOp read(ByteString key) {
    return range(RangeRequest.newBuilder().setKey(key));
  }

  private static RequestOp range(RangeRequest.Builder request) {
    return RequestOp.newBuilder().setRequestRange(request).build();
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /// A transaction that does something if `key` was created at `revision`; 0 if it is not there.
  static TxnRequest.Builder ifCreatedAt(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.EQUAL)
                .setCreateRevision(revision));
  }
}

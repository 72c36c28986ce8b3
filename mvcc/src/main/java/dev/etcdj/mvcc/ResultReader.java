package dev.etcdj.mvcc;

import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.check.OwnedBy;
import java.util.List;

/// Reads the key-values that one write returns, up to a limit in bytes. Every member applies the
/// write, and does so again after a restart, so a result that exceeded the heap would stop the
/// cluster for good. Once the limit is exceeded nothing more is read, so one value of any size
/// fits.
@OwnedBy("apply-loop")
final class ResultReader implements ReadTxn {
  private static final byte[] NOT_READ = {};

  private final ReadTxn from;
  private long bytesLeft;
  private boolean incomplete;

  ResultReader(ReadTxn from, long maxBytes) {
    this.from = from;
    this.bytesLeft = maxBytes;
  }

  /// Whether something was not read, so that the result must not be used.
  boolean isIncomplete() {
    return incomplete;
  }

  private boolean skipsNextRead() {
    incomplete |= bytesLeft < 0;
    return incomplete;
  }

  RangeResult range(RangeQuery query) {
    if (skipsNextRead()) {
      return new RangeResult(revision(), List.of(), 0, false);
    }
    RangeResult result = RangeReader.read(this, query);
    if (query.keysOnly()) {
      result.kvs().forEach(key -> bytesLeft -= key.length);
    }
    return result;
  }

  @Override
  public byte[] value(long main, int sub) {
    if (skipsNextRead()) {
      return NOT_READ;
    }
    byte[] value = from.value(main, sub);
    bytesLeft -= value.length;
    return value;
  }

  @Override
  public IndexView index() {
    return from.index();
  }

  @Override
  public long revision() {
    return from.revision();
  }

  @Override
  public long compacted() {
    return from.compacted();
  }
}

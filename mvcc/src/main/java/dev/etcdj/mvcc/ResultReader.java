package dev.etcdj.mvcc;

import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.check.OwnedBy;
import java.util.List;

/// Reads the key-values that one write returns, up to a limit in bytes. Every member applies the
/// write, and does so again after a restart, so a result that exceeded the heap would stop the
/// cluster for good. Once the limit is exceeded nothing more is read, so one value of any size
/// fits.
@OwnedBy("apply-loop")
final class ResultReader {
  private static final byte[] NOT_READ = {};

  private final ReadTxn from;
  private final ReadBudget budget;
  private boolean incomplete;

  ResultReader(ReadTxn from, long maxBytes) {
    this.from = from;
    this.budget = new ReadBudget(maxBytes);
  }

  /// Whether something was not read, so that the result must not be used.
  boolean isIncomplete() {
    return incomplete;
  }

  private boolean skipsNextRead() {
    incomplete |= budget.isUsedUp();
    return incomplete;
  }

  RangeResult range(RangeQuery query) {
    try {
      if (!skipsNextRead()) {
        return RangeReader.read(from, query, budget);
      }
    } catch (ReadTooLargeException e) {
      incomplete = true;
    }
    return new RangeResult(from.revision(), List.of(), 0, false);
  }

  byte[] value(long main, int sub) {
    if (skipsNextRead()) {
      return NOT_READ;
    }
    byte[] value = from.value(main, sub);
    budget.take(ReadBudget.ARRAY_BYTES + value.length);
    return value;
  }
}

package dev.etcdj.mvcc;

import static dev.etcdj.mvcc.StoreFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a write holds at most its limit of key-values for its result, and one more. It makes
/// the same changes whatever the limit is.
class ResultLimitTest {
  private static final String VALUE = "v".repeat(1_000);
  private static final RangeQuery ALL = RangeQuery.of(bytes("k"), bytes("l"));

  private final StoreFixture fixture = new StoreFixture();

  @BeforeEach
  void putTenValuesOfWhichTwoFit() {
    fixture.maxResultBytes = 2_500;
    fixture.restart();
    for (int i = 0; i < 10; i++) {
      fixture.put("k" + i, VALUE);
    }
  }

  @Test
  void resultIsCompleteIfOnlyItsLastValueExceedsTheLimit() {
    WriteTxn write = fixture.store.beginWrite();
    var result = write.deleteRange(new TxnOp.DeleteRange(bytes("k0"), bytes("k3"), true));
    assertFalse(write.isResultTooLarge());
    write.commit();
    assertEquals(3, valuesIn(result.prevKvs()));
  }

  @Test
  void deletionBeyondTheLimitDeletesAllKeysAndStopsReading() {
    WriteTxn write = fixture.store.beginWrite();
    var result = write.deleteRange(new TxnOp.DeleteRange(bytes("k"), bytes("l"), true));
    assertTrue(write.isResultTooLarge());
    write.commit();
    assertEquals(3, valuesIn(result.prevKvs()));
    assertEquals(0, fixture.store.range(ALL).count());
  }

  @Test
  void putAfterTooLargeARangeStillKeepsTheValue() {
    TxnOp keep = new TxnOp.Put(bytes("k9"), ByteString.EMPTY, 0, true, true, false);
    List<TxnOp> ops = List.of(new TxnOp.Range(ALL), new TxnOp.Range(ALL), keep);
    WriteTxn write = fixture.store.beginWrite();
    List<OpResult> results = write.txn(new Txn(List.of(), ops, List.of())).responses();
    assertTrue(write.isResultTooLarge());
    write.commit();
    assertEquals(0, valuesIn(((OpResult.Range) results.get(0)).result().kvs()));
    assertEquals(0, valuesIn(((OpResult.Range) results.get(1)).result().kvs()));
    WireKeyValue kept = WireKeyValue.parse(fixture.store.range(ALL).kvs().getLast());
    assertEquals(2, kept.version());
    assertEquals(bytes(VALUE), kept.value());
  }

  private static long valuesIn(List<byte[]> kvs) {
    return kvs.stream().filter(kv -> kv.length > VALUE.length()).count();
  }
}

package dev.etcdj.core.statemachine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnCompare;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantees what operations on keys need, in which order. Source: auth.md AUTH-70..72.
class PermissionsTest {
  private static final ByteString NONE = ByteString.EMPTY;

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Permission read(String key) {
    return new Permission.Read(key(key), NONE);
  }

  private static Permission write(String key) {
    return new Permission.Write(key(key), NONE);
  }

  @Test
  void aPutWritesItsKeyAndTheLeasesKeysAndReadsWhatWasThere() {
    assertEquals(write("a"), Permissions.of(new TxnOp.Put(key("a"), NONE, 0, false, false, false)));
    assertEquals(
        new Permission.All(List.of(write("a"), new Permission.WriteLease(7), read("a"))),
        Permissions.of(new TxnOp.Put(key("a"), NONE, 7, true, false, false)));
  }

  @Test
  void aDeletionByItselfIsCheckedForWritingFirst() {
    assertEquals(
        new Permission.All(List.of(write("a"), read("a"))),
        Permissions.of(new TxnOp.DeleteRange(key("a"), NONE, true)));
  }

  @Test
  void aTransactionNeedsAllOfBothBranches() {
    TxnCompare compare =
        new TxnCompare(
            key("c"), key("d"), TxnCompare.Target.VERSION, TxnCompare.Operator.EQUAL, 0, NONE);
    Txn nested =
        new Txn(List.of(), List.of(new TxnOp.DeleteRange(key("n"), NONE, true)), List.of());
    Txn txn =
        new Txn(
            List.of(compare),
            List.of(new TxnOp.Put(key("s"), NONE, 0, false, false, false)),
            List.of(new TxnOp.Nested(nested), new TxnOp.DeleteRange(key("f"), NONE, false)));
    assertEquals(
        new Permission.All(
            List.of(
                new Permission.Read(key("c"), key("d")),
                write("s"),
                read("n"),
                write("n"),
                write("f"))),
        Permissions.of(txn));
  }
}

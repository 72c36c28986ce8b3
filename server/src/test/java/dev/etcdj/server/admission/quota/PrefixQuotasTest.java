package dev.etcdj.server.admission.quota;

import static dev.etcdj.server.admission.quota.QuotaFile.Resource.KEYS;
import static dev.etcdj.server.admission.quota.QuotaFile.Resource.LIVE_BYTES;
import static dev.etcdj.server.admission.quota.QuotaFile.Resource.WRITE_BYTES_PER_SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.wire.Commands;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.server.admission.quota.PrefixQuotas.Decision;
import dev.etcdj.server.admission.quota.PrefixQuotas.Refusal;
import dev.etcdj.server.admission.quota.PrefixQuotas.Reservation;
import dev.etcdj.server.admission.quota.PrefixQuotas.Use;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;
import dev.etcdj.server.admission.quota.QuotaFile.Resource;
import dev.etcdj.server.durable.OfflineKeys;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a quota refuses exactly the writes that would exceed it. Method: a real store in
/// memory, and a clock that the test moves.
class PrefixQuotasTest {
  private static final long MILLISECOND = 1_000_000;

  private final KvStore store =
      OfflineKeys.open(new MemoryBackend(BackendOptions.of(() -> 0, () -> {})));
  private long nanos;
  private final PrefixQuotas quotas = new PrefixQuotas(store::usage, () -> nanos);

  @Test
  void everyPrefixOfAKeyIsAskedAndNoOther() {
    Limit outer = enforce("/a/", KEYS, 3);
    Limit inner = enforce("/a/b/", KEYS, 1);
    quotas.setLimits(List.of(inner, enforce("/a/b/x/", KEYS, 9), outer));

    assertTrue(write("/a/b/x/1", 10));
    assertEquals(new Refusal(inner), reserve(put("/a/b/y", 10)));
    assertTrue(write("/a/c", 10));
    assertTrue(write("/a/", 10));
    assertEquals(new Refusal(outer), reserve(put("/a/d", 10)));
    assertTrue(write("/a/c", 500), "an update adds no key");
    assertTrue(quotas.demand(put("/a0", 10)).isEmpty());
    assertTrue(quotas.demand(put("/a", 10)).isEmpty());
  }

  @Test
  void writesUnderWayCountAlsoAcrossAReload() {
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 100)));
    Reservation first = assertInstanceOf(Reservation.class, reserve(put("a", 60)));
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 110)));
    assertFalse(write("b", 51));
    first.release(null);
    first.release(null);
    assertFalse(write("b", 111));
    assertTrue(write("b", 110));
  }

  @Test
  void updatesHaveAMarginAndMayAlwaysShrink() {
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 100_000)));
    assertTrue(write("a", 100_000));
    assertFalse(write("b", 1));
    assertTrue(write("a", 110_000));
    assertFalse(write("a", 110_257));
    assertTrue(write("a", 110_000));
    assertTrue(
        quotas
            .demand(PutRequest.newBuilder().setKey(text("a")).setIgnoreValue(true).build())
            .isEmpty());
  }

  @Test
  void theMarginOfALimitThatIsExceededAlreadyBeginsAtTheLeastUse() {
    assertTrue(write("a", 500_000));
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 1_000)));
    assertTrue(write("a", 550_000));
    assertFalse(write("a", 550_257));
    assertTrue(write("a", 100_000));
    assertFalse(write("a", 110_257));
  }

  @Test
  void aTransactionCountsWithItsLargerBranchAndDeletionsPass() {
    quotas.setLimits(List.of(enforce("", KEYS, 2)));
    RequestOp delete =
        RequestOp.newBuilder()
            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(text("a")))
            .build();
    TxnRequest two =
        TxnRequest.newBuilder().addSuccess(op("a")).addFailure(op("b")).addFailure(op("c")).build();
    RequestOp nested = RequestOp.newBuilder().setRequestTxn(two).build();

    assertInstanceOf(
        Refusal.class,
        reserve(TxnRequest.newBuilder().addSuccess(nested).addSuccess(op("d")).build()));
    assertInstanceOf(Reservation.class, reserve(two));
    assertTrue(quotas.demand(TxnRequest.newBuilder().addSuccess(delete).build()).isEmpty());
    assertTrue(quotas.demand(delete.getRequestDeleteRange()).isEmpty());
  }

  @Test
  void anObservedLimitOnlyCountsAndARefusalReservesNothing() {
    Limit observed = new Limit(text(""), KEYS, 1, false);
    Limit enforced = enforce("", LIVE_BYTES, 30);
    quotas.setLimits(List.of(observed, enforced));
    assertFalse(write("a", 31));
    assertTrue(write("a", 10) && write("b", 10) && write("c", 10));
    assertEquals(List.of(new Use(observed, 3, 2, 0), new Use(enforced, 30, 1, 0)), quotas.uses());
  }

  @Test
  void aFloodOfNewKeysGetsItsRateAndLeavesRoomForUpdates() {
    quotas.setLimits(List.of(enforce("", WRITE_BYTES_PER_SECOND, 1_000)));
    int admitted = 0;
    for (int i = 0; i < 3_000; i++) {
      nanos += 10 * MILLISECOND;
      admitted += write("k" + i, 100) ? 100 : 0;
    }
    assertEquals(31_000, admitted, 100, "30 s and a burst of 1 s");
    assertEquals(1_000, (double) quotas.uses().getFirst().used(), 30);
    assertTrue(write("k0", 5_000), "a value may be larger than the rate");
    assertFalse(write("k0", 100));
    nanos += 1_000 * MILLISECOND;
    assertTrue(write("k0", 100));
  }

  @Test
  void growthLeavesEveryKeyRoomForItsDeletionMark() {
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 2_000)));
    for (int round = 0; round < 2; round++) {
      assertTrue(write("a", 1_000) && write("b", 1_000));
      int size = 1_000;
      while (size < 9_000 && write("a", size + 1)) {
        size++;
      }
      assertEquals(1_000 + 4_096 + 256, size);
      assertTrue(write("b", 1_020), "a mark that is not recognised");
      assertTrue(write(marked("a", size + 20)), "the key that grew");
      assertTrue(write(marked("a", size + 8_192)));
      assertFalse(write(marked("a", size + 8_193)));
    }
  }

  @Test
  void moreKeysThanTheLedgerHoldsGetTheirAllowanceOnce() {
    int keys = KeyAllowance.Ledger.MAX_ACCOUNTS + 10;
    KeyAllowance allowance = new KeyAllowance(new KeyAllowance.Ledger(), 256);
    for (int key = 0; key < keys; key++) {
      assertTrue(allowance.covers(key, 256, keys - key));
      allowance.charge(key, 256);
    }
    assertFalse(allowance.covers(0, 1, keys));
  }

  @Test
  void aLargeWriteLeavesDebtThatStopsOnlyLargeWrites() {
    Limit rate = enforce("", WRITE_BYTES_PER_SECOND, 1_000);
    quotas.setLimits(List.of(rate));
    assertTrue(write("large", 100_000));
    assertTrue(write("large", 500));
    nanos += 1_000 * MILLISECOND;
    assertTrue(write("new", 500));
    nanos += 59_000 * MILLISECOND;
    assertFalse(write("large", 100_000));
    assertEquals(List.of(new Use(rate, 1_000, 1, 41_000)), quotas.uses());
    nanos += 41_000 * MILLISECOND;
    assertEquals(List.of(new Use(rate, 0, 1, 0)), quotas.uses());
    assertTrue(write("large", 100_000));
  }

  @Test
  void anObjectThatIsBeingDeletedHasAFewUpdatesBeyondTheRate() {
    assertTrue(write("b", 1_000));
    quotas.setLimits(List.of(enforce("", WRITE_BYTES_PER_SECOND, 1)));
    assertTrue(write("a", 1_000));
    assertFalse(write("a", 1_000));
    assertFalse(write(marked("new", 1_000)));
    for (int i = 0; i < 20; i++) {
      assertEquals(i < 16, write(marked("a", 1_000)));
    }
    assertTrue(write(marked("b", 1_000)));
    nanos += 60_000 * MILLISECOND;
    assertTrue(write(marked("a", 1_000)));
  }

  @Test
  void onlyTheBranchesThatRanStayCharged() {
    quotas.setLimits(List.of(enforce("", WRITE_BYTES_PER_SECOND, 1)));
    TxnRequest.Builder inner = TxnRequest.newBuilder().addSuccess(op("b")).addSuccess(op("c"));
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addSuccess(op("a"))
            .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
            .build();
    OpResult failed = new OpResult.Nested(1, false, List.of());

    assertInstanceOf(Reservation.class, reserve(txn)).release(failed);
    assertEquals(0, quotas.uses().getFirst().used());
    Reservation second = assertInstanceOf(Reservation.class, reserve(txn));
    assertEquals(29, quotas.uses().getFirst().debtBytes());
    second.release(new OpResult.Nested(2, true, List.of(new OpResult.Put(2, null), failed)));
    assertEquals(9, quotas.uses().getFirst().debtBytes());
  }

  @Test
  void aMarkIsFoundOnlyInTheMetadataOfWellFormedProtobuf() {
    assertTrue(DeletionMark.isIn(ByteString.fromHex("6b3873000a0012090a070a01614a020801")));
    assertFalse(DeletionMark.isIn(ByteString.fromHex("6b3873000a0012090a030a01614a020801")));
    assertFalse(DeletionMark.isIn(ByteString.fromHex("6b3873000a0012ffffffff0f")));
    assertFalse(DeletionMark.isIn(text("k8s\0" + "\13".repeat(100_000))), "nested groups");
  }

  private static PutRequest marked(String key, int bytes) {
    String object = "{\"metadata\":{\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"}}";
    String padding = " ".repeat(bytes - key.length() - object.length());
    return PutRequest.newBuilder().setKey(text(key)).setValue(text(object + padding)).build();
  }

  private static Limit enforce(String prefix, Resource resource, long amount) {
    return new Limit(text(prefix), resource, amount, true);
  }

  private Decision reserve(MessageLite request) {
    return quotas.reserve(quotas.demand(request));
  }

  /// Applies the put if the quotas admit it.
  private boolean write(String key, int bytes) {
    return write(put(key, bytes));
  }

  private boolean write(PutRequest put) {
    if (!(reserve(put) instanceof Reservation reservation)) {
      return false;
    }
    WriteTxn write = store.beginWrite();
    write.put(Commands.put(put));
    write.commit();
    reservation.release(null);
    return true;
  }

  /// @param bytes of key and value together
  private static PutRequest put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(text(key))
        .setValue(ByteString.copyFrom(new byte[bytes - key.length()]))
        .build();
  }

  private static RequestOp op(String key) {
    return RequestOp.newBuilder().setRequestPut(put(key, 10)).build();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}

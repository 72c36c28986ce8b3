package dev.etcdj.server.admission.quota;

import static dev.etcdj.server.config.flags.QuotaFile.Resource.KEYS;
import static dev.etcdj.server.config.flags.QuotaFile.Resource.LIVE_BYTES;
import static dev.etcdj.server.config.flags.QuotaFile.Resource.WRITE_BYTES_PER_SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.server.admission.quota.PrefixQuotas.Decision;
import dev.etcdj.server.admission.quota.PrefixQuotas.Refusal;
import dev.etcdj.server.admission.quota.PrefixQuotas.Reservation;
import dev.etcdj.server.admission.quota.PrefixQuotas.Use;
import dev.etcdj.server.config.flags.QuotaFile.Limit;
import dev.etcdj.server.config.flags.QuotaFile.Resource;
import dev.etcdj.server.durable.OfflineKeys;
import dev.etcdj.server.statemachine.wire.Commands;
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
    first.release();
    first.release();
    assertFalse(write("b", 111));
    assertTrue(write("b", 110));
  }

  @Test
  void updatesHaveAMarginAndMayAlwaysShrink() {
    quotas.setLimits(List.of(enforce("", LIVE_BYTES, 100_000)));
    assertTrue(write("a", 100_000));
    assertFalse(write("b", 1));
    assertTrue(write("a", 110_000));
    assertFalse(write("a", 110_001));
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
    assertFalse(write("a", 550_001));
    assertTrue(write("a", 100_000));
    assertFalse(write("a", 110_001));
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
    assertEquals(List.of(new Use(observed, 3, 2), new Use(enforced, 30, 1)), quotas.uses());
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
    nanos += 4_200 * MILLISECOND;
    assertTrue(write("k0", 100));
  }

  private static Limit enforce(String prefix, Resource resource, long amount) {
    return new Limit(text(prefix), resource, amount, true);
  }

  private Decision reserve(MessageLite request) {
    return quotas.reserve(quotas.demand(request));
  }

  /// Applies the put if the quotas admit it.
  private boolean write(String key, int bytes) {
    PutRequest put = put(key, bytes);
    if (!(reserve(put) instanceof Reservation reservation)) {
      return false;
    }
    WriteTxn write = store.beginWrite();
    write.put(Commands.put(put));
    write.commit();
    reservation.release();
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

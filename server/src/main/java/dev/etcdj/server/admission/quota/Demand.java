package dev.etcdj.server.admission.quota;

import com.google.protobuf.MessageLite;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The most that one request can add to each quota. Only puts count. Which branch of a transaction
/// runs is decided in apply, so the larger one counts until then. Deletions give no credit.
public final class Demand {
  private static final Op NOTHING = new Put(Map.of());

  private final Op request;

  /// Without the quotas to which it adds nothing.
  final Map<Quota, Charge> charges;

  /// Only the update of a single key can use a [KeyAllowance].
  enum Kind {
    /// One of the keys does not exist yet.
    CREATION,
    SEVERAL_UPDATES,
    UPDATE,
    /// An update whose value has a [DeletionMark].
    MARKED_UPDATE
  }

  /// @param amount in the unit of the quota
  /// @param keyHash identifies the key of a single update
  record Charge(long amount, Kind kind, long keyHash) {
    boolean creates() {
      return kind == Kind.CREATION;
    }

    Charge plus(Charge other) {
      return with(other, amount + other.amount);
    }

    Charge max(Charge other) {
      return with(other, Math.max(amount, other.amount));
    }

    private Charge with(Charge other, long both) {
      return new Charge(
          both, creates() || other.creates() ? Kind.CREATION : Kind.SEVERAL_UPDATES, 0);
    }
  }

  /// The structure of a request. It keeps neither the values nor a state of the store in memory.
  private sealed interface Op {}

  private record Put(Map<Quota, Charge> charges) implements Op {}

  private record Txn(List<Op> success, List<Op> failure) implements Op {}

  Demand(QuotaTable table, StoreUsage store, MessageLite message) {
    request = op(table, store, message);
    charges = charges(request, null);
  }

  /// Whether no quota has to be asked.
  public boolean isEmpty() {
    return charges.isEmpty();
  }

  /// The charges of the branches that ran.
  ///
  /// @param result null if the outcome is unknown
  Map<Quota, Charge> executed(@Nullable OpResult result) {
    return charges(request, result);
  }

  private static Map<Quota, Charge> charges(Op op, @Nullable OpResult result) {
    return switch (op) {
      case Put put -> put.charges;
      case Txn txn when result instanceof OpResult.Nested ran ->
          sum(ran.succeeded() ? txn.success : txn.failure, ran.responses());
      case Txn txn -> {
        Map<Quota, Charge> larger = sum(txn.success, List.of());
        sum(txn.failure, List.of())
            .forEach((quota, each) -> larger.merge(quota, each, Charge::max));
        yield larger;
      }
    };
  }

  private static Map<Quota, Charge> sum(List<Op> ops, List<OpResult> results) {
    Map<Quota, Charge> sum = new LinkedHashMap<>();
    for (int i = 0; i < ops.size(); i++) {
      charges(ops.get(i), i < results.size() ? results.get(i) : null)
          .forEach((quota, each) -> sum.merge(quota, each, Charge::plus));
    }
    return sum;
  }

  private static Op op(QuotaTable table, StoreUsage store, MessageLite message) {
    return switch (message) {
      case PutRequest put -> put(table.of(put.getKey()), store, put);
      case TxnRequest txn ->
          new Txn(
              txn.getSuccessList().stream().map(each -> op(table, store, each)).toList(),
              txn.getFailureList().stream().map(each -> op(table, store, each)).toList());
      case RequestOp op when op.hasRequestPut() -> op(table, store, op.getRequestPut());
      case RequestOp op when op.hasRequestTxn() -> op(table, store, op.getRequestTxn());
      default -> NOTHING;
    };
  }

  private static Op put(List<Quota> quotas, StoreUsage store, PutRequest put) {
    if (quotas.isEmpty()) {
      return NOTHING;
    }
    long before = store.liveBytesOf(put.getKey());
    long after = put.getIgnoreValue() ? before : (long) put.getKey().size() + put.getValue().size();
    boolean creates = before == 0 && after > 0;
    Kind kind = Kind.CREATION;
    if (!creates) {
      kind = DeletionMark.isIn(put.getValue()) ? Kind.MARKED_UPDATE : Kind.UPDATE;
    }
    CRC32C keyHash = new CRC32C();
    keyHash.update(put.getKey().toByteArray());
    Map<Quota, Charge> charges = new LinkedHashMap<>();
    for (Quota quota : quotas) {
      long amount =
          switch (quota.limit.resource()) {
            case LIVE_BYTES -> after - before;
            case KEYS -> creates ? 1 : 0;
            case WRITE_BYTES_PER_SECOND -> after;
          };
      if (amount > 0) {
        charges.put(quota, new Charge(amount, kind, keyHash.getValue()));
      }
    }
    return new Put(charges);
  }
}

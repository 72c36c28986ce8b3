package dev.etcdj.server.admission.quota;

import com.google.protobuf.MessageLite;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The most that one request can add to each quota. Only puts count. Which branch of a transaction
/// runs is decided in apply, so the larger one counts, and its deletions give no credit.
public final class Demand {
  private final QuotaTable table;
  private final StoreUsage store;

  /// Without the quotas to which it adds nothing.
  final Map<Quota, Charge> charges = new LinkedHashMap<>();

  /// @param amount in the unit of the quota
  /// @param creates whether one of the keys does not exist yet
  record Charge(long amount, boolean creates) {
    Charge plus(Charge other) {
      return new Charge(amount + other.amount, creates || other.creates);
    }

    Charge max(Charge other) {
      return new Charge(Math.max(amount, other.amount), creates || other.creates);
    }
  }

  Demand(QuotaTable table, StoreUsage store, MessageLite request) {
    this.table = table;
    this.store = store;
    if (request instanceof PutRequest put) {
      add(put, charges);
    } else if (request instanceof TxnRequest txn) {
      add(txn, charges);
    }
  }

  /// Whether no quota has to be asked.
  public boolean isEmpty() {
    return charges.isEmpty();
  }

  private void add(TxnRequest txn, Map<Quota, Charge> sum) {
    Map<Quota, Charge> larger = branch(txn.getSuccessList());
    branch(txn.getFailureList()).forEach((quota, each) -> larger.merge(quota, each, Charge::max));
    larger.forEach((quota, each) -> sum.merge(quota, each, Charge::plus));
  }

  private Map<Quota, Charge> branch(List<RequestOp> ops) {
    Map<Quota, Charge> sum = new LinkedHashMap<>();
    for (RequestOp op : ops) {
      if (op.hasRequestPut()) {
        add(op.getRequestPut(), sum);
      } else if (op.hasRequestTxn()) {
        add(op.getRequestTxn(), sum);
      }
    }
    return sum;
  }

  private void add(PutRequest put, Map<Quota, Charge> sum) {
    List<Quota> quotas = table.of(put.getKey());
    if (quotas.isEmpty()) {
      return;
    }
    long before = store.liveBytesOf(put.getKey());
    long after = put.getIgnoreValue() ? before : (long) put.getKey().size() + put.getValue().size();
    boolean creates = before == 0 && after > 0;
    for (Quota quota : quotas) {
      long amount =
          switch (quota.limit.resource()) {
            case LIVE_BYTES -> after - before;
            case KEYS -> creates ? 1 : 0;
            case WRITE_BYTES_PER_SECOND -> after;
          };
      if (amount > 0) {
        sum.merge(quota, new Charge(amount, creates), Charge::plus);
      }
    }
  }
}

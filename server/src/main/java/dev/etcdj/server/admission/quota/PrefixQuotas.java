package dev.etcdj.server.admission.quota;

import com.google.errorprone.annotations.ThreadSafe;
import com.google.protobuf.MessageLite;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;
import dev.etcdj.server.admission.quota.QuotaFile.Resource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The quotas of one member.
///
/// A check counts what the store holds and what this member has admitted but not yet applied, so
/// concurrent writers on one member do not overshoot. It cannot see the writes that are under way
/// on other members.
@ThreadSafe
public final class PrefixQuotas {
  private final Supplier<StoreUsage> store;
  private final LongSupplier nanoClock;
  private final KeyAllowance.Ledger ledger = new KeyAllowance.Ledger();

  /// Replaced under the lock, and read by the event loops without it.
  private volatile QuotaTable table = new QuotaTable(List.of());

  /// The outcome of [#reserve].
  public sealed interface Decision {}

  /// The write must not be proposed. Nothing was reserved.
  public record Refusal(Limit limit) implements Decision {}

  private record Claim(Quota quota, Demand.Charge charge, Quota.Fit fit) {}

  /// What an admitted write holds until [#release].
  public final class Reservation implements Decision {
    private final Demand demand;
    private List<Claim> claims;

    private Reservation(Demand demand, List<Claim> claims) {
      this.demand = demand;
      this.claims = claims;
    }

    /// Call it when the write was applied or its call has ended. A second call does nothing.
    ///
    /// @param result shows the branches that did not run, which are refunded; null if unknown
    public void release(@Nullable OpResult result) {
      Map<Quota, Demand.Charge> executed = demand.executed(result);
      synchronized (PrefixQuotas.this) {
        long now = nanoClock.getAsLong();
        for (Claim claim : claims) {
          Demand.Charge ran = executed.get(claim.quota);
          claim.quota.release(claim.charge, claim.fit, ran == null ? 0 : ran.amount(), now);
        }
        claims = List.of();
      }
    }
  }

  /// @param used in the unit of the limit
  /// @param exceededTotal writes that the limit has refused, or would have if it is only observed
  /// @param debtBytes what large writes have taken ahead of a rate; 0 for other limits
  public record Use(Limit limit, long used, long exceededTotal, long debtBytes) {}

  /// @param store gives the store's usage as it is now
  /// @param nanoClock monotonic
  public PrefixQuotas(Supplier<StoreUsage> store, LongSupplier nanoClock) {
    this.store = store;
    this.nanoClock = nanoClock;
  }

  /// Replaces the limits. One whose prefix, resource and mode stay keeps its state.
  public synchronized void setLimits(List<Limit> limits) {
    Map<Object, Quota> known = new HashMap<>();
    table.all().forEach(quota -> known.put(quota.limit.identity(), quota));
    List<Quota> quotas = new ArrayList<>();
    for (Limit limit : limits) {
      Quota quota = known.get(limit.identity());
      if (quota != null) {
        quota.limit = limit;
      } else if (limit.resource() == Resource.WRITE_BYTES_PER_SECOND) {
        quota = new RateQuota(limit, ledger, nanoClock.getAsLong());
      } else {
        quota = new StoredQuota(limit, ledger);
      }
      quotas.add(quota);
    }
    table = new QuotaTable(quotas);
  }

  /// What `request` asks of the quotas. It changes nothing.
  public Demand demand(MessageLite request) {
    return new Demand(table, store.get(), request);
  }

  /// Admits a write to all of its quotas, or to none.
  public synchronized Decision reserve(Demand demand) {
    // Read under the lock: a write that has released its reservation must be in this state.
    StoreUsage stored = store.get();
    long now = nanoClock.getAsLong();
    List<Claim> claims = new ArrayList<>();
    for (Map.Entry<Quota, Demand.Charge> each : demand.charges.entrySet()) {
      Quota quota = each.getKey();
      Quota.Fit fit = quota.fit(each.getValue(), stored, now);
      if (fit == Quota.Fit.EXCEEDS && quota.limit.enforced()) {
        quota.exceededTotal++;
        return new Refusal(quota.limit);
      }
      claims.add(new Claim(quota, each.getValue(), fit));
    }
    for (Claim claim : claims) {
      claim.quota.exceededTotal += claim.fit == Quota.Fit.EXCEEDS ? 1 : 0;
      claim.quota.admit(claim.charge, claim.fit);
    }
    return new Reservation(demand, claims);
  }

  /// The use of each limit, in the order of the file.
  public List<Use> uses() {
    return table.all().stream().map(this::use).toList();
  }

  private synchronized Use use(Quota quota) {
    long now = nanoClock.getAsLong();
    return new Use(
        quota.limit, quota.used(store.get(), now), quota.exceededTotal, quota.debtBytes(now));
  }
}

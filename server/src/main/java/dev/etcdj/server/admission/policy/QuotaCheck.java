package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.space.DeleteSpace;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.Prefixes;
import dev.etcdj.server.admission.quota.Demand;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;
import org.jspecify.annotations.Nullable;

/// Asks the [PrefixQuotas] and [DeleteSpace] right before a write is proposed, and words a refusal
/// for its caller.
final class QuotaCheck {
  /// As a key, the least one; as the end of a range, no end.
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final ReplicatedState state;
  private final DeleteSpace deletes;

  /// Null without a quota file.
  private final @Nullable PrefixQuotas quotas;

  QuotaCheck(ReplicatedState state, @Nullable PrefixQuotas quotas) {
    this.quotas = quotas;
    this.state = state;
    this.deletes = new DeleteSpace(state);
  }

  /// What a write holds until it was applied or its call has ended.
  @FunctionalInterface
  interface Reservation {
    /// Called once.
    ///
    /// @param result null if unknown
    void release(@Nullable OpResult result);
  }

  /// @return null if the write needs no reservation
  /// @throws EtcdException RESOURCE_EXHAUSTED if it exceeds an enforced limit, or deletes more
  ///     keys than the disk can record
  <Q extends MessageLite> @Nullable Reservation reserve(
      Operation<Q> operation, Q request, AuthInfo who) {
    long tombstoneBytes = deletes.tombstoneBytes(request);
    if (tombstoneBytes == 0 || isDenied(operation, request, who)) {
      return reserveQuota(operation, request, who);
    }
    deletes.reserve(request, tombstoneBytes);
    try {
      Reservation quota = reserveQuota(operation, request, who);
      return result -> {
        deletes.release(tombstoneBytes);
        if (quota != null) {
          quota.release(result);
        }
      };
    } catch (RuntimeException refused) {
      deletes.release(tombstoneBytes);
      throw refused;
    }
  }

  private <Q extends MessageLite> @Nullable Reservation reserveQuota(
      Operation<Q> operation, Q request, AuthInfo who) {
    if (quotas == null) {
      return null;
    }
    Demand demand = quotas.demand(request);
    if (demand.isEmpty() || isDenied(operation, request, who)) {
      return null;
    }
    return switch (quotas.reserve(demand)) {
      case PrefixQuotas.Reservation reservation -> reservation::release;
      case PrefixQuotas.Refusal(Limit limit) -> throw exceeded(limit, state.auth().current(), who);
    };
  }

  /// Whether apply will deny the write. Such a write must neither learn of a limit nor use it up.
  private <Q extends MessageLite> boolean isDenied(
      Operation<Q> operation, Q request, AuthInfo who) {
    AuthState auth = state.auth().current();
    return auth.enabled() && !permits(auth, who, operation.permission(request));
  }

  private EtcdException exceeded(Limit limit, AuthState auth, AuthInfo who) {
    ByteString key = limit.prefix().isEmpty() ? ZERO : limit.prefix();
    ByteString end = limit.prefix().isEmpty() ? ZERO : Prefixes.rangeEnd(limit.prefix());
    boolean mayKnow =
        permits(auth, who, new Permission.Write(key, end))
            || permits(auth, who, new Permission.Read(key, end));
    String cause =
        mayKnow
            ? "\"%s\" is limited to %s %s"
                .formatted(limit.prefix().toStringUtf8(), limit.amount(), limit.resource().label())
            : "the limit also covers keys outside the user's permissions; ask an administrator";
    return new EtcdException(
        RpcError.Code.RESOURCE_EXHAUSTED, "etcdserver: prefix quota exceeded: " + cause);
  }

  private boolean permits(AuthState auth, AuthInfo who, Permission needed) {
    return auth.refusal(who, needed, state.leases()) == null;
  }
}

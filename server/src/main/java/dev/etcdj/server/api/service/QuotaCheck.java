package dev.etcdj.server.api.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.quota.Demand;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.config.flags.QuotaFile.Limit;
import dev.etcdj.server.statemachine.auth.AuthInfo;
import dev.etcdj.server.statemachine.auth.AuthState;
import dev.etcdj.server.statemachine.auth.Permission;
import dev.etcdj.server.statemachine.state.ReplicatedState;
import org.jspecify.annotations.Nullable;

/// Asks the [PrefixQuotas] right before a write is proposed, and words a refusal for its caller.
public final class QuotaCheck {
  /// As a key, the least one; as the end of a range, no end.
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final ReplicatedState state;

  /// Null without a quota file. Set before any port listens, and read by the event loops.
  private volatile @Nullable PrefixQuotas quotas;

  QuotaCheck(ReplicatedState state) {
    this.state = state;
  }

  public void connect(PrefixQuotas connected) {
    quotas = connected;
  }

  /// @return null if the write needs no reservation
  /// @throws EtcdException RESOURCE_EXHAUSTED if it exceeds an enforced limit
  <Q extends MessageLite> PrefixQuotas.@Nullable Reservation reserve(
      Operation<Q> operation, Q request, AuthInfo who) {
    PrefixQuotas connected = quotas;
    if (connected == null) {
      return null;
    }
    Demand demand = connected.demand(request);
    if (demand.isEmpty()) {
      return null;
    }
    AuthState auth = state.auth().current();
    if (auth.enabled() && !permits(auth, who, operation.permission(request))) {
      // Apply denies it. Such a write must neither learn of a quota nor use it up.
      return null;
    }
    return switch (connected.reserve(demand)) {
      case PrefixQuotas.Reservation reservation -> reservation;
      case PrefixQuotas.Refusal(Limit limit) -> throw exceeded(limit, auth, who);
    };
  }

  private EtcdException exceeded(Limit limit, AuthState auth, AuthInfo who) {
    ByteString key = limit.prefix().isEmpty() ? ZERO : limit.prefix();
    ByteString end = limit.prefix().isEmpty() ? ZERO : end(limit.prefix());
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

  /// A quota's prefix is UTF-8, which has no byte 0xff, so the last byte can always be raised.
  private static ByteString end(ByteString prefix) {
    byte[] end = prefix.toByteArray();
    end[end.length - 1]++;
    return ByteString.copyFrom(end);
  }
}

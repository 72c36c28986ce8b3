package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.jspecify.annotations.Nullable;

/// The two stages that look at the caller: who he is, and whether he may. Decides nothing itself:
/// an [Authenticator] knows the one, [AuthState] the other. While authentication is off, both cost
/// a look at a flag.
public final class Access {
  private static final ReadCallback IGNORED =
      new ReadCallback() {
        @Override
        public void ready() {}

        @Override
        public void failed(EtcdException error) {}
      };

  private final Authenticator authenticator;
  private final ReplicatedState state;

  public Access(Authenticator authenticator, ReplicatedState state) {
    this.authenticator = authenticator;
    this.state = state;
  }

  /// Who called; null when `waiting` will be called back.
  public @Nullable AuthInfo authenticate(Call call, ReadCallback waiting) {
    if (!state.auth().current().enabled()) {
      return AuthInfo.NONE;
    }
    AuthInfo who = authenticator.authenticate(call, waiting);
    if (who != null && call instanceof CallLifecycle<?> lifecycle) {
      lifecycle.authenticated(who.user());
    }
    return who;
  }

  /// As above, but the caller is anonymous if `operation` ignores its identity.
  @Nullable AuthInfo authenticate(Operation<?> operation, Call call, ReadCallback waiting) {
    return operation.identifiesCaller() ? authenticate(call, waiting) : AuthInfo.NONE;
  }

  /// Authenticates a caller without waiting. A token that is still unknown is invalid.
  AuthInfo authenticateNow(Operation<?> operation, Call call) {
    AuthInfo who = authenticate(operation, call, IGNORED);
    if (who == null) {
      throw RpcError.INVALID_AUTH_TOKEN.exception();
    }
    return who;
  }

  AuthState current() {
    return state.auth().current();
  }

  /// Each change of users or roles replaces the immutable [AuthState].
  @SuppressWarnings("ReferenceEquality")
  boolean hasChangedSince(@Nullable AuthState earlier) {
    return current() != earlier;
  }

  /// Whether the caller may have `request` served now. When not, either the call has been ended
  /// with the reason, or `waiting` will be called back and has to ask again.
  public <Q extends MessageLite> boolean permits(
      Operation<Q> operation, Q request, Call call, ReadCallback waiting) {
    return admitted(operation, request, call, waiting) != null;
  }

  /// As [#permits], and who it is; null when he may not. Throws nothing: some callers have nobody
  /// above them who would answer.
  public <Q extends MessageLite> @Nullable AuthInfo admitted(
      Operation<Q> operation, Q request, Call call, ReadCallback waiting) {
    try {
      AuthInfo who = authenticate(operation, call, waiting);
      if (who != null) {
        authorize(who, operation, request);
      }
      return who;
    } catch (EtcdException e) {
      call.fail(e);
      return null;
    }
  }

  /// @throws EtcdException if `who` lacks the permission
  <Q extends MessageLite> void authorize(AuthInfo who, Operation<Q> operation, Q request) {
    EtcdException refusal = refusal(who, operation, request);
    if (refusal != null) {
      throw refusal;
    }
  }

  /// Why `who` may not, or null.
  public <Q extends MessageLite> @Nullable EtcdException refusal(
      AuthInfo who, Operation<Q> operation, Q request) {
    AuthState auth = state.auth().current();
    return auth.enabled()
        ? auth.refusal(who, operation.permissionToBegin(request), state.leases())
        : null;
  }

  /// Throws when users or roles have changed since `who` was recognised: what was read for him
  /// meanwhile may be more than he may see (KV-50).
  public static void requireCurrent(AuthInfo who, ReplicatedState state) {
    if (who.revision() != 0 && who.revision() != state.auth().current().revision()) {
      throw RpcError.AUTH_OLD_REVISION.exception();
    }
  }
}

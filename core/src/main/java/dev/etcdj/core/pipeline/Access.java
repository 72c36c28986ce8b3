package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.jspecify.annotations.Nullable;

/// Authenticates and authorizes callers. It delegates both decisions: an [Authenticator] identifies
/// the caller, and [AuthState] checks its permissions. While authentication is disabled, each step
/// only reads a flag.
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

  /// Returns the caller's identity, or null if it is not known yet and `callback` will be called.
  public @Nullable AuthInfo authenticate(Call call, ReadCallback callback) {
    if (!state.auth().current().enabled()) {
      return AuthInfo.NONE;
    }
    AuthInfo principal = authenticator.authenticate(call, callback);
    if (principal != null && call instanceof CallLifecycle<?> lifecycle) {
      lifecycle.setAuthenticatedUser(principal.user());
    }
    return principal;
  }

  /// Authenticates the caller, or treats it as anonymous if `operation` ignores its identity.
  @Nullable AuthInfo authenticate(Operation<?> operation, Call call, ReadCallback callback) {
    return operation.identifiesCaller() ? authenticate(call, callback) : AuthInfo.NONE;
  }

  /// Authenticates a caller without waiting. A token that is still unknown is invalid.
  AuthInfo authenticateNow(Operation<?> operation, Call call) {
    AuthInfo principal = authenticate(operation, call, IGNORED);
    if (principal == null) {
      throw RpcError.INVALID_AUTH_TOKEN.exception();
    }
    return principal;
  }

  AuthState authState() {
    return state.auth().current();
  }

  /// Compares by identity, because each change of users or roles replaces the immutable
  /// [AuthState].
  @SuppressWarnings("ReferenceEquality")
  boolean hasChangedSince(@Nullable AuthState earlier) {
    return authState() != earlier;
  }

  /// Authenticates and authorizes the caller. If this returns false, either the call has been ended
  /// with the error, or `callback` will be called and must repeat the check.
  public <Q extends MessageLite> boolean passesAuthorization(
      Operation<Q> operation, Q request, Call call, ReadCallback callback) {
    return authorizeOrFail(operation, request, call, callback) != null;
  }

  /// Works like [#passesAuthorization], but returns the caller's identity, or null instead of
  /// false. It ends the call rather than throwing, because it also runs in callbacks, where no code
  /// would send the error to the client.
  public <Q extends MessageLite> @Nullable AuthInfo authorizeOrFail(
      Operation<Q> operation, Q request, Call call, ReadCallback callback) {
    try {
      AuthInfo principal = authenticate(operation, call, callback);
      if (principal != null) {
        authorize(principal, operation, request);
      }
      return principal;
    } catch (EtcdException e) {
      call.fail(e);
      return null;
    }
  }

  /// @throws EtcdException if `principal` lacks the permission
  <Q extends MessageLite> void authorize(AuthInfo principal, Operation<Q> operation, Q request) {
    EtcdException refusal = permissionError(principal, operation, request);
    if (refusal != null) {
      throw refusal;
    }
  }

  /// Returns an error if `principal` lacks [Operation#upfrontPermission], and otherwise null.
  public <Q extends MessageLite> @Nullable EtcdException permissionError(
      AuthInfo principal, Operation<Q> operation, Q request) {
    AuthState auth = state.auth().current();
    return auth.enabled()
        ? auth.refusal(principal, operation.upfrontPermission(request), state.leases())
        : null;
  }

  /// Throws if users or roles have changed since `principal` was authenticated. The caller may have
  /// lost the permission for the data that was read in the meantime (KV-50).
  public static void requireCurrentAuthRevision(AuthInfo principal, ReplicatedState state) {
    if (principal.revision() != 0 && principal.revision() != state.auth().current().revision()) {
      throw RpcError.AUTH_OLD_REVISION.exception();
    }
  }
}

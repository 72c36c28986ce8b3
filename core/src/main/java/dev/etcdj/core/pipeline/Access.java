package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Authenticates and authorizes callers. An [Authenticator] identifies the caller, and [AuthState]
/// checks the caller's permissions. While authentication is disabled, both steps are skipped.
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
  private final Set<StreamAccess> streams = ConcurrentHashMap.newKeySet();

  public Access(Authenticator authenticator, ReplicatedState state) {
    this.authenticator = authenticator;
    this.state = state;
    state.auth().onChange((before, after) -> streams.forEach(it -> it.authChanged(before, after)));
  }

  /// Returns the caller's identity, or [AuthInfo#NONE] while authentication is disabled. Returns
  /// null if this member has not yet applied the entry that created the caller's token; `callback`
  /// is then called when the wait for that entry ends.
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

  /// Authenticates the caller. If `operation` does not need the caller's identity, returns
  /// [AuthInfo#NONE] without checking the credentials.
  @Nullable AuthInfo authenticate(Operation<?> operation, Call call, ReadCallback callback) {
    return operation.identifiesCaller() ? authenticate(call, callback) : AuthInfo.NONE;
  }

  /// Authenticates the caller without waiting. Throws `INVALID_AUTH_TOKEN` if this member has not
  /// yet applied the entry that created the caller's token.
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

  /// Whether users or roles have changed since `earlier` was read. Comparing the references is
  /// enough, because [AuthState] is immutable and each change creates a new instance.
  @SuppressWarnings("ReferenceEquality")
  boolean hasChangedSince(@Nullable AuthState earlier) {
    return authState() != earlier;
  }

  /// Follows the permissions of the caller until `call` is closed. The caller is the user in its
  /// certificate until [StreamAccess#identify] names another.
  ///
  /// @param onChange runs on the apply loop when [StreamAccess#takeChange] has something new
  public StreamAccess follow(StreamCall call, Consumer<StreamAccess> onChange) {
    String certified = Objects.requireNonNullElse(call.caller().certificateName(), "");
    StreamAccess stream = new StreamAccess(state, certified, onChange);
    streams.add(stream);
    call.onClose(() -> streams.remove(stream));
    return stream;
  }

  /// Authenticates and authorizes the caller of a stream that has one request, and ends the stream
  /// if the caller later loses the permission. If a check fails, this method ends the call and does
  /// not throw. It also runs in callbacks, where no code would send an exception to the client.
  ///
  /// @return the caller's identity. Null has two meanings. Either a check has failed. Or the
  ///     caller's token is not known yet, and `callback` will be called and must repeat the check
  public <Q extends MessageLite> @Nullable AuthInfo authorizeStream(
      Operation<Q> operation, Q request, StreamCall call, ReadCallback callback) {
    try {
      AuthInfo principal = authenticate(operation, call, callback);
      if (principal != null) {
        endWhenWithdrawn(call, principal, operation.upfrontPermission(request));
        authorize(principal, operation, request);
      }
      return principal;
    } catch (EtcdException e) {
      call.fail(e);
      return null;
    }
  }

  private void endWhenWithdrawn(StreamCall call, AuthInfo principal, Permission needed) {
    Consumer<StreamAccess> check =
        stream -> {
          Predicate<Permission> left = stream.takeChange();
          if (left != null && !left.test(needed)) {
            call.fail(RpcError.PERMISSION_DENIED.exception());
          }
        };
    follow(call, stream -> call.loop().enqueue(() -> check.accept(stream))).identify(principal);
  }

  /// @throws EtcdException if `principal` lacks the request's [Operation#upfrontPermission]
  <Q extends MessageLite> void authorize(AuthInfo principal, Operation<Q> operation, Q request) {
    EtcdException refusal = permissionError(principal, operation, request);
    if (refusal != null) {
      throw refusal;
    }
  }

  /// Returns an error if `principal` lacks the request's [Operation#upfrontPermission]. Returns
  /// null if `principal` has the permission, or if authentication is disabled.
  public <Q extends MessageLite> @Nullable EtcdException permissionError(
      AuthInfo principal, Operation<Q> operation, Q request) {
    AuthState auth = state.auth().current();
    return auth.enabled()
        ? auth.refusal(principal, operation.upfrontPermission(request), state.leases())
        : null;
  }

  /// Throws `AUTH_OLD_REVISION` if users or roles have changed since `principal` was authenticated.
  /// A read calls this before it responds, because the change may have revoked the caller's
  /// permission for the keys that were read (KV-50).
  public static void requireCurrentAuthRevision(AuthInfo principal, ReplicatedState state) {
    if (principal.revision() != 0 && principal.revision() != state.auth().current().revision()) {
      throw RpcError.AUTH_OLD_REVISION.exception();
    }
  }
}

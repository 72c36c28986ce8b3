package dev.etcdj.core.service.auth;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.login.Passwords;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.ProposedOperation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.AuthCommands;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateResponse;
import dev.etcdj.proto.etcdserverpb.InternalAuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.status.RpcError;
import java.util.function.Consumer;

/// The RPCs of the service `etcdserverpb.Auth` that hash or verify a password. bcrypt is slow, so
/// it does not run on the call's event loop. The password is hashed or verified before anything is
/// proposed, so that no plaintext password enters the Raft log (AUTH-10).
public final class PasswordOperations {
  private PasswordOperations() {}

  /// An RPC that replaces the password in its request with a hash, and then proposes the request.
  /// Hashing is expensive, so the caller's root permission is checked before hashing. The apply
  /// loop checks the permission again.
  private abstract static class HashingOperation<Q extends MessageLite>
      extends ProposedOperation<Q, ApplyResult.AuthDone> {
    final ResponseHeaders headers;
    private final Passwords passwords;

    HashingOperation(
        ResponseHeaders headers,
        Passwords passwords,
        String method,
        Q requestPrototype,
        int field) {
      super(
          "etcdserverpb.Auth/" + method,
          requestPrototype,
          LearnerPolicy.REFUSED,
          field,
          ApplyResult.AuthDone.class);
      this.headers = headers;
      this.passwords = passwords;
    }

    /// Returns the plaintext password of the request, which may be empty.
    abstract String password(Q request);

    abstract boolean needsHash(Q request);

    abstract MessageLite withHash(Q request, String hash);

    @Override
    public final Permission permission(Q request) {
      return Permission.ROOT;
    }

    /// Rejects a password that exceeds bcrypt's limit of 72 bytes (AUTH-11).
    @Override
    public final void validate(Q request) {
      if (needsHash(request)) {
        Passwords.requireHashable(password(request));
      }
    }

    @Override
    protected final void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo principal) {
      Q request = call.request();
      if (needsHash(request)) {
        passwords.hash(
            password(request),
            call.whileOpen(
                hash -> call.loop().execute(() -> propose(proposer, call, principal, hash))));
      } else {
        propose(proposer, call, principal, "");
      }
    }

    private void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo principal, String hash) {
      if (!call.hasEnded()) {
        propose(proposer, call, principal, withHash(call.request(), hash));
      }
    }
  }

  public static final class UserAdd extends HashingOperation<AuthUserAddRequest> {
    public UserAdd(ResponseHeaders headers, Passwords passwords) {
      super(
          headers,
          passwords,
          "UserAdd",
          AuthUserAddRequest.getDefaultInstance(),
          InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER);
    }

    /// Returns true unless the request sets `no_password`. Even an empty password is hashed, and
    /// the new user can log in with the empty password (AUTH-12).
    @Override
    boolean needsHash(AuthUserAddRequest request) {
      return !request.getOptions().getNoPassword();
    }

    @Override
    String password(AuthUserAddRequest request) {
      return request.getPassword();
    }

    @Override
    MessageLite withHash(AuthUserAddRequest request, String hash) {
      return AuthCommands.withHash(request, hash);
    }

    @Override
    protected void respond(UnaryCall<AuthUserAddRequest> call, ApplyResult.AuthDone result) {
      call.reply(
          AuthUserAddResponse.newBuilder().setHeader(headers.message(result.revision())).build());
    }
  }

  public static final class UserChangePassword
      extends HashingOperation<AuthUserChangePasswordRequest> {
    public UserChangePassword(ResponseHeaders headers, Passwords passwords) {
      super(
          headers,
          passwords,
          "UserChangePassword",
          AuthUserChangePasswordRequest.getDefaultInstance(),
          InternalRaftRequest.AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER);
    }

    /// Returns false for an empty password. An empty hash is then stored, so the user cannot log in
    /// afterwards (AUTH-15).
    @Override
    boolean needsHash(AuthUserChangePasswordRequest request) {
      return !request.getPassword().isEmpty();
    }

    @Override
    String password(AuthUserChangePasswordRequest request) {
      return request.getPassword();
    }

    @Override
    MessageLite withHash(AuthUserChangePasswordRequest request, String hash) {
      return AuthCommands.withHash(request, hash);
    }

    @Override
    protected void respond(
        UnaryCall<AuthUserChangePasswordRequest> call, ApplyResult.AuthDone result) {
      call.reply(
          AuthUserChangePasswordResponse.newBuilder()
              .setHeader(headers.message(result.revision()))
              .build());
    }
  }

  /// The `Authenticate` RPC. It reads the user's password hash with a linearizable read, verifies
  /// the password on this member, and proposes a login entry to Raft. When that entry is applied,
  /// the RPC responds with a token (AUTH-50).
  public static final class Authenticate extends UnaryOperation<AuthenticateRequest> {
    private final ReplicatedState state;
    private final ResponseHeaders headers;
    private final Proposer proposer;
    private final Credentials credentials;

    public Authenticate(
        ReplicatedState state,
        ResponseHeaders headers,
        Proposer proposer,
        Credentials credentials) {
      super(
          "etcdserverpb.Auth/Authenticate",
          AuthenticateRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.state = state;
      this.headers = headers;
      this.proposer = proposer;
      this.credentials = credentials;
    }

    @Override
    public Permission permission(AuthenticateRequest request) {
      return Permission.NOTHING;
    }

    @Override
    public boolean identifiesCaller() {
      return false;
    }

    @Override
    public Route route(AuthenticateRequest request) {
      return Route.READ_LINEARIZABLE;
    }

    @Override
    protected void read(UnaryCall<AuthenticateRequest> call) {
      AuthenticateRequest request = call.request();
      AuthState users = state.auth().current();
      if (!users.enabled()) {
        throw RpcError.AUTH_NOT_ENABLED.exception();
      }
      User user = users.users().get(request.getName());
      if (user == null) {
        throw RpcError.AUTH_FAILED.exception();
      }
      if (user.getOptions().getNoPassword()) {
        throw RpcError.NO_PASSWORD_USER.exception();
      }
      credentials
          .passwords()
          .check(
              request.getName(),
              user.getPassword(),
              request.getPassword(),
              onLoop(call, outcome -> onPasswordChecked(call, users.revision(), outcome)));
    }

    private void onPasswordChecked(
        UnaryCall<AuthenticateRequest> call, long authRevision, Passwords.Outcome outcome) {
      switch (outcome) {
        case WRONG -> throw RpcError.AUTH_FAILED.exception();
        case NOT_CHECKED -> throw RefusalReason.PASSWORD_QUEUE.exception();
        case RIGHT -> {
          var login =
              InternalAuthenticateRequest.newBuilder()
                  .setName(call.request().getName())
                  .setSimpleToken(credentials.tokens().newPrefix())
                  .build();
          call.trackProposal(
              proposer.propose(
                  InternalRaftRequest.AUTHENTICATE_FIELD_NUMBER,
                  login,
                  onLoop(call, (ApplyResult r) -> onLoginResult(call, authRevision, r))::accept));
        }
      }
    }

    private void onLoginResult(
        UnaryCall<AuthenticateRequest> call, long authRevision, ApplyResult result) {
      if (result instanceof ApplyResult.Refused refused) {
        throw refused.error();
      }
      call.markApplied();
      ApplyResult.LoggedIn login = (ApplyResult.LoggedIn) result;
      if (login.authRevision() == authRevision) {
        credentials
            .tokens()
            .issue(login, onLoop(call, token -> call.reply(response(login, token))));
      } else {
        read(call); // Users or roles have changed since the password check, so repeat it.
      }
    }

    private AuthenticateResponse response(ApplyResult.LoggedIn login, String token) {
      return AuthenticateResponse.newBuilder()
          .setHeader(headers.message(login.revision()))
          .setToken(token)
          .build();
    }

    /// Returns a callback that runs `next` on the call's event loop, unless the call has ended. If
    /// `next` throws, the call fails with that error.
    private <T> Consumer<T> onLoop(UnaryCall<AuthenticateRequest> call, Consumer<T> next) {
      return call.whileOpen(
          value ->
              call.loop()
                  .execute(
                      () -> {
                        if (!call.hasEnded()) {
                          try {
                            next.accept(value);
                          } catch (RuntimeException e) {
                            CallErrors.failCall(call, name(), e);
                          }
                        }
                      }));
    }
  }
}

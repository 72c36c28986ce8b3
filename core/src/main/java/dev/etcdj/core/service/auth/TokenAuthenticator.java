package dev.etcdj.core.service.auth;

import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.login.TokenProvider;
import dev.etcdj.core.pipeline.Authenticator;
import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.statemachine.apply.Applier;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.jspecify.annotations.Nullable;

/// Identifies a caller by its token. A caller that sends no token is identified by the common name
/// in its client certificate, or else is anonymous (AUTH-40..43).
public final class TokenAuthenticator implements Authenticator {
  private static final String BEARER = "Bearer ";

  private final ReplicatedState state;
  private final Applier applier;
  private final LinearizableReads readIndex;
  private final TokenProvider tokens;

  public TokenAuthenticator(
      ReplicatedState state, Applier applier, LinearizableReads readIndex, TokenProvider tokens) {
    this.state = state;
    this.applier = applier;
    this.readIndex = readIndex;
    this.tokens = tokens;
  }

  @Override
  public @Nullable AuthInfo authenticate(Call call, ReadCallback callback) {
    Caller caller = call.caller();
    long revision = state.auth().current().revision();
    String token = caller.token();
    if (token == null) {
      String name = caller.certificateName();
      return name == null ? AuthInfo.NONE : new AuthInfo(name, revision);
    }
    if (token.startsWith(BEARER)) {
      token = token.substring(BEARER.length());
    }
    // Read the applied index before the lookup. If the token's entry were applied between a failed
    // lookup and this read, a valid token would look like one that has expired.
    long appliedIndex = applier.appliedIndex();
    AuthInfo principal = tokens.find(token, revision);
    if (principal != null) {
      return principal;
    }
    long creationIndex = tokens.creationIndex(token);
    if (creationIndex <= appliedIndex) {
      throw RpcError.INVALID_AUTH_TOKEN.exception();
    }
    awaitEntry(creationIndex, call.readWhileOpen(callback));
    return null;
  }

  /// Waits until this member has applied the log entry that created a token. The client may have
  /// received the token from a member that is ahead of this one (AUTH-56).
  ///
  /// The wait is a linearizable read, which completes only when this member has applied every entry
  /// that was committed before the read began. If the log index in the token is still above the
  /// applied index after that, no member has issued the token, and `callback` fails.
  private void awaitEntry(long creationIndex, ReadCallback callback) {
    readIndex.await(
        new ReadCallback() {
          @Override
          public void ready() {
            if (creationIndex > applier.appliedIndex()) {
              callback.failed(RpcError.INVALID_AUTH_TOKEN.exception());
            } else {
              callback.ready();
            }
          }

          @Override
          public void failed(EtcdException error) {
            callback.failed(error);
          }
        });
  }
}

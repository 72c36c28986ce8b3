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

/// Identifies a caller by its token, or by its certificate if it sends no token (AUTH-40..43).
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
    AuthInfo principal = tokens.find(token, revision);
    if (principal != null) {
      return principal;
    }
    if (!isEntryUnapplied(token)) {
      throw RpcError.INVALID_AUTH_TOKEN.exception();
    }
    awaitEntry(token, callback);
    return null;
  }

  private boolean isEntryUnapplied(String token) {
    return tokens.creationIndex(token) > applier.appliedIndex();
  }

  /// Waits for the entry that created the token, which another member may have applied first
  /// (AUTH-56). A linearizable read waits for every entry whose response any client has received.
  /// If the token's index is still not applied after that, the token is invalid.
  private void awaitEntry(String token, ReadCallback callback) {
    readIndex.await(
        new ReadCallback() {
          @Override
          public void ready() {
            if (isEntryUnapplied(token)) {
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

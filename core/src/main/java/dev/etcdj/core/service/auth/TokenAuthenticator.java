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

/// Recognises callers by their token, or by their certificate when they send none (AUTH-40..43).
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
  public @Nullable AuthInfo authenticate(Call call, ReadCallback waiting) {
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
    AuthInfo who = tokens.find(token, revision);
    if (who != null) {
      return who;
    }
    if (!isYetToCome(token)) {
      throw RpcError.INVALID_AUTH_TOKEN.exception();
    }
    awaitEntry(token, waiting);
    return null;
  }

  private boolean isYetToCome(String token) {
    return tokens.madeAt(token) > applier.appliedIndex();
  }

  /// Another member may have applied the entry already that made the token (AUTH-56). A
  /// linearizable read waits for everything that anybody has been answered; what is still to come
  /// after that is nobody's token.
  private void awaitEntry(String token, ReadCallback waiting) {
    readIndex.await(
        new ReadCallback() {
          @Override
          public void ready() {
            if (isYetToCome(token)) {
              waiting.failed(RpcError.INVALID_AUTH_TOKEN.exception());
            } else {
              waiting.ready();
            }
          }

          @Override
          public void failed(EtcdException why) {
            waiting.failed(why);
          }
        });
  }
}

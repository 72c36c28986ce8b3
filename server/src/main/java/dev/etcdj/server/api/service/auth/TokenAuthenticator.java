package dev.etcdj.server.api.service.auth;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.login.TokenProvider;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.pipeline.Authenticator;
import dev.etcdj.server.api.pipeline.Call;
import dev.etcdj.server.api.pipeline.Caller;
import dev.etcdj.server.api.pipeline.ServiceContext;
import org.jspecify.annotations.Nullable;

/// Recognises callers by their token, or by their certificate when they send none (AUTH-40..43).
public final class TokenAuthenticator implements Authenticator {
  private static final String BEARER = "Bearer ";

  private final ServiceContext context;
  private final TokenProvider tokens;

  public TokenAuthenticator(ServiceContext context, TokenProvider tokens) {
    this.context = context;
    this.tokens = tokens;
  }

  @Override
  public @Nullable AuthInfo authenticate(Call call, ReadCallback waiting) {
    Caller caller = call.caller();
    long revision = context.stores().auth().current().revision();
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
    return tokens.madeAt(token) > context.state().applier().appliedIndex();
  }

  /// Another member may have applied the entry already that made the token (AUTH-56). A
  /// linearizable read waits for everything that anybody has been answered; what is still to come
  /// after that is nobody's token.
  private void awaitEntry(String token, ReadCallback waiting) {
    context
        .reads()
        .await(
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

package dev.etcdj.client.internal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.TokenSource;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateResponse;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Gets a token for a user, and a new one when a member rejects it. All calls share one login,
/// because checking a password is expensive for a member.
/// Thread: safe.
final class PasswordLogin implements TokenSource {
  /// Of one login. Calls that have more time start another one, which goes to the next member.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /// How errors end that a new token can cure. Older versions begin some with `auth:` instead of
  /// `etcdserver:`. A request that gets one of them has changed nothing.
  private static final List<String> REJECTIONS =
      List.of(
          "invalid auth token",
          "user name is empty",
          "revision of auth store is old",
          "revision in header is old");

  private final Calls anonymous;
  private final AuthenticateRequest request;

  /// The login that is under way or valid; null: the next call starts one.
  @GuardedBy("this")
  private @Nullable CompletableFuture<Void> current;

  /// Read by every thread that starts a call.
  private volatile @Nullable String token;

  /// @param anonymous sends no token: older versions refuse a login that carries an expired one
  PasswordLogin(Transport anonymous, UserPassword user) {
    this.anonymous = anonymous.calls(new CallSettings(TIMEOUT, false)).needingLeader();
    this.request =
        AuthenticateRequest.newBuilder().setName(user.name()).setPassword(user.password()).build();
  }

  @Override
  public @Nullable String token() {
    return token;
  }

  /// See [Calls#login].
  CompletableFuture<Void> current() {
    CompletableFuture<Void> started;
    synchronized (this) {
      if (current != null && !current.isCompletedExceptionally()) {
        return current;
      }
      started = new CompletableFuture<>();
      current = started;
    }
    var unused =
        anonymous
            .unary(
                AuthGrpc.getAuthenticateMethod(),
                request,
                Retry.READ,
                AuthenticateResponse::getToken)
            .whenComplete(
                (granted, error) -> {
                  if (error == null
                      || Errors.of(error).text().equals(RpcError.AUTH_NOT_ENABLED.text())) {
                    token = granted;
                    started.complete(null);
                  } else {
                    started.completeExceptionally(error);
                  }
                });
    return started;
  }

  /// See [Calls#expireLogin].
  synchronized boolean expire(CompletableFuture<Void> used, String error) {
    if (REJECTIONS.stream().noneMatch(error::endsWith)) {
      return false;
    }
    if (used.equals(current)) {
      current = null;
    }
    return true;
  }
}

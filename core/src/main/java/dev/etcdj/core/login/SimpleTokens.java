package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.AuthListener;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// etcd's simple tokens, which the log replicates to every member (AUTH-55..59). A token consists
/// of 16 random letters, a dot, and the index of the entry that created it. Tokens are kept only in
/// memory, and expire one TTL after their last use on this member.
///
/// When `MAX_TOKENS` is reached, the tokens whose idle time is at least the average are evicted.
public final class SimpleTokens implements TokenProvider, AuthListener {
  static final int MAX_TOKENS = 1 << 17;
  public static final long SWEEP_NANOS = 1_000_000_000L;
  private static final int PREFIX_LETTERS = 16;
  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

  private final long ttlNanos;
  private final LongSupplier nanoClock;
  private final Consumer<byte[]> random;
  private final Map<String, Session> sessions = new ConcurrentHashMap<>();

  private static final class Session {
    // A lookup replaces this when the auth revision has changed. Racing threads write equal values.
    volatile AuthInfo principal;
    // Written by each lookup, and read by the sweep.
    volatile long lastUsedNanos;

    Session(AuthInfo principal, long lastUsedNanos) {
      this.principal = principal;
      this.lastUsedNanos = lastUsedNanos;
    }
  }

  /// @param random fills an array with cryptographically secure random bytes
  public SimpleTokens(long ttlNanos, LongSupplier nanoClock, Consumer<byte[]> random) {
    this.ttlNanos = ttlNanos;
    this.nanoClock = nanoClock;
    this.random = random;
  }

  @Override
  public String newPrefix() {
    StringBuilder prefix = new StringBuilder(PREFIX_LETTERS);
    byte[] bytes = new byte[2 * PREFIX_LETTERS];
    int unbiasedLimit = 256 - 256 % LETTERS.length();
    while (prefix.length() < PREFIX_LETTERS) {
      random.accept(bytes);
      for (int i = 0; i < bytes.length && prefix.length() < PREFIX_LETTERS; i++) {
        int number = bytes[i] & 0xff;
        if (number < unbiasedLimit) {
          prefix.append(LETTERS.charAt(number % LETTERS.length()));
        }
      }
    }
    return prefix.toString();
  }

  @Override
  public void issue(ApplyResult.LoggedIn login, Consumer<String> callback) {
    callback.accept(login.token());
  }

  @Override
  public @Nullable AuthInfo find(String token, long authRevision) {
    Session session = sessions.get(token);
    if (session == null) {
      return null;
    }
    long now = nanoClock.getAsLong();
    // The token has expired but the sweep is late, for example because a test has advanced the
    // clock. This lookup must not revive the token.
    if (now - session.lastUsedNanos - SWEEP_NANOS > ttlNanos) {
      return null;
    }
    session.lastUsedNanos = now;
    AuthInfo principal = session.principal;
    if (principal.revision() != authRevision) {
      principal = new AuthInfo(principal.user(), authRevision);
      session.principal = principal;
    }
    return principal;
  }

  @Override
  public long creationIndex(String token) {
    int dot = token.indexOf('.');
    try {
      return dot < 0 ? 0 : Math.max(0, Long.parseLong(token, dot + 1, token.length(), 10));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /// Removes the tokens that were idle for longer than the TTL (AUTH-57). The owner must call this
  /// every second.
  public void sweep() {
    long now = nanoClock.getAsLong();
    sessions.values().removeIf(session -> now - session.lastUsedNanos > ttlNanos);
  }

  @Override
  public void loggedIn(String user, String token) {
    if (sessions.size() >= MAX_TOKENS) {
      evictIdleTokens();
    }
    sessions.put(token, new Session(new AuthInfo(user, 0), nanoClock.getAsLong()));
  }

  private void evictIdleTokens() {
    long now = nanoClock.getAsLong();
    double average =
        sessions.values().stream()
            .mapToLong(session -> now - session.lastUsedNanos)
            .average()
            .orElse(0);
    sessions.values().removeIf(session -> now - session.lastUsedNanos >= average);
  }

  @Override
  public void loggedOut(String user) {
    sessions.values().removeIf(session -> session.principal.user().equals(user));
  }

  @Override
  public void allLoggedOut() {
    sessions.clear();
  }
}

package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.AuthListener;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Implements etcd's simple tokens (AUTH-55..59). Every member creates the same token when it
/// applies a login entry from the Raft log. A token consists of 16 random letters, a dot, and the
/// log index of that entry. Tokens are kept only in memory. A token expires on this member when it
/// has not been used here for the TTL.
///
/// If a login finds [#MAX_TOKENS] tokens stored, every token whose idle time is at least the
/// average idle time is evicted.
public final class SimpleTokens implements TokenProvider, AuthListener {
  static final int MAX_TOKENS = 1 << 17;
  public static final long SWEEP_NANOS = 1_000_000_000L;
  private static final int PREFIX_LETTERS = 16;
  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

  private final long ttlNanos;
  private final LongSupplier nanoClock;
  private final Consumer<byte[]> random;
  private final Map<String, Session> sessions = new ConcurrentHashMap<>();

  /// Has an entry for each user who has logged in since the last logout. Only the apply loop uses
  /// it.
  private final Map<String, Logins> logins = new HashMap<>();

  /// What the sessions of one user share, so that a logout need not search for them.
  private static final class Logins {
    // Written by the apply loop. Read by find() and sweep().
    volatile boolean revoked;
  }

  private static final class Session {
    final Logins logins;
    // The token's user. find() replaces the value when the auth revision has changed. No lock is
    // needed, because threads that see the same auth revision write equal values.
    volatile AuthInfo principal;
    // Written by find() on any thread. Read by find(), sweep() and evictIdleTokens().
    volatile long lastUsedNanos;

    Session(Logins logins, AuthInfo principal, long lastUsedNanos) {
      this.logins = logins;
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
    if (session == null || session.logins.revoked) {
      return null;
    }
    long now = nanoClock.getAsLong();
    // Reject an expired token that sweep() should already have removed. Otherwise this lookup would
    // renew the token. The sweep can be late, for example when a test advances the clock.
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

  /// Removes the tokens that are revoked, or were idle for longer than the TTL (AUTH-57). The code
  /// that creates this object must call this method every [#SWEEP_NANOS].
  public void sweep() {
    long now = nanoClock.getAsLong();
    sessions
        .values()
        .removeIf(session -> session.logins.revoked || now - session.lastUsedNanos > ttlNanos);
  }

  @Override
  public void loggedIn(String user, String token) {
    if (sessions.size() >= MAX_TOKENS) {
      evictIdleTokens();
    }
    Logins ofUser = logins.computeIfAbsent(user, _ -> new Logins());
    sessions.put(token, new Session(ofUser, new AuthInfo(user, 0), nanoClock.getAsLong()));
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
    Logins ofUser = logins.remove(user);
    if (ofUser != null) {
      ofUser.revoked = true;
    }
  }

  @Override
  public void allLoggedOut() {
    sessions.clear();
    logins.clear();
  }
}

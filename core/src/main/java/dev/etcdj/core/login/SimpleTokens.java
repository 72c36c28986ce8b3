package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.AuthListener;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Random words that the log makes known to every member (AUTH-55..59): 16 letters, a dot, the
/// index of the entry. They live in memory only, and for so long after their last use on this
/// member.
///
/// At most `MAX_TOKENS`: beyond that, those go which have been idle for longer than the average.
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
    // Replaced by whoever sees another revision of users and roles; all write the same.
    volatile AuthInfo who;
    // Written by each use, read by the sweep.
    volatile long usedNanos;

    Session(AuthInfo who, long usedNanos) {
      this.who = who;
      this.usedNanos = usedNanos;
    }
  }

  /// @param random fills with what nobody can guess
  public SimpleTokens(long ttlNanos, LongSupplier nanoClock, Consumer<byte[]> random) {
    this.ttlNanos = ttlNanos;
    this.nanoClock = nanoClock;
    this.random = random;
  }

  @Override
  public String newPrefix() {
    StringBuilder prefix = new StringBuilder(PREFIX_LETTERS);
    byte[] bytes = new byte[2 * PREFIX_LETTERS];
    int fair = 256 - 256 % LETTERS.length();
    while (prefix.length() < PREFIX_LETTERS) {
      random.accept(bytes);
      for (int i = 0; i < bytes.length && prefix.length() < PREFIX_LETTERS; i++) {
        int number = bytes[i] & 0xff;
        if (number < fair) {
          prefix.append(LETTERS.charAt(number % LETTERS.length()));
        }
      }
    }
    return prefix.toString();
  }

  @Override
  public void issue(ApplyResult.LoggedIn login, Consumer<String> token) {
    token.accept(login.token());
  }

  @Override
  public @Nullable AuthInfo find(String token, long authRevision) {
    Session session = sessions.get(token);
    if (session == null) {
      return null;
    }
    long now = nanoClock.getAsLong();
    // The sweep is overdue, as it is when a test has moved the clock. This use must not revive it.
    if (now - session.usedNanos - SWEEP_NANOS > ttlNanos) {
      return null;
    }
    session.usedNanos = now;
    AuthInfo who = session.who;
    if (who.revision() != authRevision) {
      who = new AuthInfo(who.user(), authRevision);
      session.who = who;
    }
    return who;
  }

  @Override
  public long madeAt(String token) {
    int dot = token.indexOf('.');
    try {
      return dot < 0 ? 0 : Math.max(0, Long.parseLong(token, dot + 1, token.length(), 10));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /// Forgets what was not used for so long. To be called every second (AUTH-57).
  public void sweep() {
    long now = nanoClock.getAsLong();
    sessions.values().removeIf(session -> now - session.usedNanos > ttlNanos);
  }

  @Override
  public void loggedIn(String user, String token) {
    if (sessions.size() >= MAX_TOKENS) {
      makeRoom();
    }
    sessions.put(token, new Session(new AuthInfo(user, 0), nanoClock.getAsLong()));
  }

  private void makeRoom() {
    long now = nanoClock.getAsLong();
    double average =
        sessions.values().stream()
            .mapToLong(session -> now - session.usedNanos)
            .average()
            .orElse(0);
    sessions.values().removeIf(session -> now - session.usedNanos >= average);
  }

  @Override
  public void loggedOut(String user) {
    sessions.values().removeIf(session -> session.who.user().equals(user));
  }

  @Override
  public void allLoggedOut() {
    sessions.clear();
  }
}

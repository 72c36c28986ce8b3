package dev.etcdj.core.login;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Hashes and verifies passwords with bcrypt. bcrypt takes tens of milliseconds by design, so it
/// runs on a separate executor.
///
/// A successful check is cached, so a repeated login costs about a microsecond. A cache entry is an
/// HMAC of the user name, the stored hash and the password, so the entry stops matching when the
/// user's hash changes. The HMAC key never leaves this process. Concurrent checks of the same user
/// and password share one bcrypt run.
///
/// A request is refused with "too many requests" if the executor's queue is full, or if too many
/// checks for the same user are in progress. The limit per user ensures that an attacker who
/// guesses one user's password does not delay the logins of other users.
public final class Passwords {
  /// bcrypt uses only this many bytes of a password.
  private static final int MAX_BYTES = 72;

  private static final int SALT_BYTES = 16;
  private static final int DEFAULT_COST = 10;
  private static final int MAX_CHECKS_PER_USER = 4;
  private static final int MAX_CACHED = 10_000;

  private final int cost;
  private final Executor executor;
  private final Consumer<byte[]> random;
  private final SecretKeySpec digestKey;

  /// An LRU cache of successful password checks. Each key is the [#digest] of a user name, the
  /// user's stored hash and the password.
  @GuardedBy("this")
  private final Map<ByteString, Boolean> verified =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteString, Boolean> eldest) {
          return size() > MAX_CACHED;
        }
      };

  /// The callbacks that wait for each unfinished password check. The key is the check's [#digest].
  @GuardedBy("this")
  private final Map<ByteString, List<Consumer<Outcome>>> inFlight = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Integer> checksByUser = new HashMap<>();

  /// The result of a password check.
  public enum Outcome {
    RIGHT,
    WRONG,
    /// The password was not checked, because too many checks are in progress.
    NOT_CHECKED
  }

  /// @param cost the bcrypt cost of new hashes; a value outside 4 to 31 is replaced by
  ///     [#DEFAULT_COST] (AUTH-53)
  /// @param executor runs bcrypt; may throw [RejectedExecutionException] when its queue is full
  /// @param random fills an array with cryptographically secure random bytes
  public Passwords(int cost, Executor executor, Consumer<byte[]> random) {
    this.cost = cost < BCrypt.MIN_COST || cost > BCrypt.MAX_COST ? DEFAULT_COST : cost;
    this.executor = executor;
    this.random = random;
    byte[] key = new byte[32];
    random.accept(key);
    this.digestKey = new SecretKeySpec(key, "HmacSHA256");
  }

  /// Throws if a password is too long for bcrypt (AUTH-11).
  public static void requireHashable(String password) {
    if (password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw RpcError.PASSWORD_TOO_LONG.exception();
    }
  }

  /// Hashes a password and passes the hash to `callback`, on another thread. The password must have
  /// passed [#requireHashable].
  ///
  /// @throws EtcdException if the executor is full
  public void hash(String password, Consumer<String> callback) {
    byte[] salt = new byte[SALT_BYTES];
    random.accept(salt);
    execute(
        () ->
            callback.accept(
                new String(
                    BCrypt.with(BCrypt.Version.VERSION_2A)
                        .hash(cost, salt, password.getBytes(StandardCharsets.UTF_8)),
                    StandardCharsets.US_ASCII)));
  }

  /// Checks whether `password` is the password of `user`. The callback runs either immediately, or
  /// later on another thread.
  ///
  /// @param hash the user's stored bcrypt hash, which also contains the bcrypt cost for this check
  public void check(String user, ByteString hash, String password, Consumer<Outcome> callback) {
    ByteString digest = digest(user, hash, password);
    Outcome immediate;
    synchronized (this) {
      immediate = immediateOutcome(user, digest);
      List<Consumer<Outcome>> waiters = inFlight.get(digest);
      if (immediate == null && waiters != null) {
        waiters.add(callback);
        return;
      }
      if (immediate == null) {
        checksByUser.merge(user, 1, Integer::sum);
        inFlight.put(digest, new ArrayList<>(List.of(callback)));
      }
    }
    if (immediate != null) {
      callback.accept(immediate);
      return;
    }
    // The task may outlive its call, so it keeps no more of the password than bcrypt reads.
    byte[] whole = password.getBytes(StandardCharsets.UTF_8);
    byte[] start = Arrays.copyOf(whole, Math.min(whole.length, MAX_BYTES));
    try {
      execute(() -> check(user, digest, hash, start));
    } catch (EtcdException e) {
      // The executor is full. Refuse this check, and also any identical checks that have started to
      // wait for it since the lock was released.
      complete(user, digest, Outcome.NOT_CHECKED);
    }
  }

  /// Returns the outcome if it is known without running bcrypt, or else null.
  @GuardedBy("this")
  private @Nullable Outcome immediateOutcome(String user, ByteString digest) {
    if (verified.get(digest) != null) {
      return Outcome.RIGHT;
    }
    boolean full = checksByUser.getOrDefault(user, 0) >= MAX_CHECKS_PER_USER;
    return full && !inFlight.containsKey(digest) ? Outcome.NOT_CHECKED : null;
  }

  private void check(String user, ByteString digest, ByteString hash, byte[] password) {
    Outcome outcome = Outcome.NOT_CHECKED;
    try {
      outcome = matches(hash, password) ? Outcome.RIGHT : Outcome.WRONG;
    } finally {
      complete(user, digest, outcome);
    }
  }

  private void complete(String user, ByteString digest, Outcome outcome) {
    List<Consumer<Outcome>> waiters;
    synchronized (this) {
      waiters = inFlight.remove(digest);
      checksByUser.computeIfPresent(user, (_, checks) -> checks == 1 ? null : checks - 1);
      if (outcome == Outcome.RIGHT) {
        verified.put(digest, true);
      }
    }
    if (waiters != null) {
      waiters.forEach(callback -> callback.accept(outcome));
    }
  }

  private static boolean matches(ByteString hash, byte[] password) {
    // A user whose password was changed to the empty string has no hash (AUTH-15).
    if (hash.isEmpty()) {
      return false;
    }
    return BCrypt.verifyer(
            BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A))
        .verify(password, hash.toByteArray())
        .verified;
  }

  private ByteString digest(String user, ByteString hash, String password) {
    try {
      Mac mac = Mac.getInstance(digestKey.getAlgorithm());
      mac.init(digestKey);
      for (byte[] part :
          new byte[][] {
            user.getBytes(StandardCharsets.UTF_8),
            hash.toByteArray(),
            password.getBytes(StandardCharsets.UTF_8)
          }) {
        mac.update(part);
        mac.update((byte) 0xff);
      }
      return ByteString.copyFrom(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every Java has HmacSHA256", e);
    }
  }

  private void execute(Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      throw RefusalReason.PASSWORD_QUEUE.exception();
    }
  }
}

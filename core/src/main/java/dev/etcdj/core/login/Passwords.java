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

/// Hashes and checks passwords with bcrypt, which takes tens of milliseconds on purpose, on threads
/// of its own.
///
/// A password that was right is remembered as long as the user's hash stays the same, as a digest
/// under a key that only this process has: a client that logs in again and again costs a
/// microsecond. Equal checks at the same time are one.
///
/// At the limits callers are refused with "too many requests": when the executor is full, and for
/// each user beyond so many passwords under check, so that guessing at one user keeps nobody else
/// waiting.
public final class Passwords {
  /// bcrypt looks at no more bytes.
  private static final int MAX_BYTES = 72;

  private static final int SALT_BYTES = 16;
  private static final int DEFAULT_COST = 10;
  private static final int MAX_CHECKS_PER_USER = 4;
  private static final int MAX_REMEMBERED = 10_000;

  private final int cost;
  private final Executor executor;
  private final Consumer<byte[]> random;
  private final SecretKeySpec digestKey;

  /// Digests of what was right, the latest used last.
  @GuardedBy("this")
  private final Map<ByteString, Boolean> remembered =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteString, Boolean> eldest) {
          return size() > MAX_REMEMBERED;
        }
      };

  /// Who waits for which check.
  @GuardedBy("this")
  private final Map<ByteString, List<Consumer<Outcome>>> underWay = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Integer> checksByUser = new HashMap<>();

  /// What came of a check.
  public enum Outcome {
    RIGHT,
    WRONG,
    /// There is too much to do.
    NOT_CHECKED
  }

  /// @param cost of new hashes; outside of 4 to 31 the default counts (AUTH-53)
  /// @param executor may throw [RejectedExecutionException] when it is full
  /// @param random fills with what nobody can guess
  public Passwords(int cost, Executor executor, Consumer<byte[]> random) {
    this.cost = cost < BCrypt.MIN_COST || cost > BCrypt.MAX_COST ? DEFAULT_COST : cost;
    this.executor = executor;
    this.random = random;
    byte[] key = new byte[32];
    random.accept(key);
    this.digestKey = new SecretKeySpec(key, "HmacSHA256");
  }

  /// Throws when a password cannot be hashed (AUTH-11).
  public static void requireHashable(String password) {
    if (password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw RpcError.PASSWORD_TOO_LONG.exception();
    }
  }

  /// Hashes a password that can be hashed and hands over the text, on another thread.
  ///
  /// @throws EtcdException when there is too much to do
  public void hash(String password, Consumer<String> hash) {
    byte[] salt = new byte[SALT_BYTES];
    random.accept(salt);
    execute(
        () ->
            hash.accept(
                new String(
                    BCrypt.with(BCrypt.Version.VERSION_2A)
                        .hash(cost, salt, password.getBytes(StandardCharsets.UTF_8)),
                    StandardCharsets.US_ASCII)));
  }

  /// Tells whether `password` is that of `user`: at once, or later on another thread.
  ///
  /// @param hash as stored for the user; its own cost counts
  public void check(String user, ByteString hash, String password, Consumer<Outcome> answer) {
    ByteString digest = digest(user, hash, password);
    Outcome known;
    synchronized (this) {
      known = known(user, digest);
      List<Consumer<Outcome>> waiting = underWay.get(digest);
      if (known == null && waiting != null) {
        waiting.add(answer);
        return;
      }
      if (known == null) {
        checksByUser.merge(user, 1, Integer::sum);
        underWay.put(digest, new ArrayList<>(List.of(answer)));
      }
    }
    if (known != null) {
      answer.accept(known);
      return;
    }
    try {
      execute(() -> check(user, digest, hash, password));
    } catch (EtcdException e) {
      // Whoever has joined since is refused like the first.
      checked(user, digest, Outcome.NOT_CHECKED);
    }
  }

  /// What can be said without a check, or null.
  @GuardedBy("this")
  private @Nullable Outcome known(String user, ByteString digest) {
    if (remembered.get(digest) != null) {
      return Outcome.RIGHT;
    }
    boolean full = checksByUser.getOrDefault(user, 0) >= MAX_CHECKS_PER_USER;
    return full && !underWay.containsKey(digest) ? Outcome.NOT_CHECKED : null;
  }

  private void check(String user, ByteString digest, ByteString hash, String password) {
    Outcome outcome = Outcome.NOT_CHECKED;
    try {
      outcome = isRight(hash, password) ? Outcome.RIGHT : Outcome.WRONG;
    } finally {
      checked(user, digest, outcome);
    }
  }

  private void checked(String user, ByteString digest, Outcome outcome) {
    List<Consumer<Outcome>> waiting;
    synchronized (this) {
      waiting = underWay.remove(digest);
      checksByUser.computeIfPresent(user, (_, checks) -> checks == 1 ? null : checks - 1);
      if (outcome == Outcome.RIGHT) {
        remembered.put(digest, true);
      }
    }
    if (waiting != null) {
      waiting.forEach(answer -> answer.accept(outcome));
    }
  }

  private static boolean isRight(ByteString hash, String password) {
    // A user whose password was made empty has no hash (AUTH-15).
    if (hash.isEmpty()) {
      return false;
    }
    return BCrypt.verifyer(
            BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A))
        .verify(password.getBytes(StandardCharsets.UTF_8), hash.toByteArray())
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

package dev.etcdj.core.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.login.Passwords.Outcome;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/// Guarantees that passwords are checked as etcd checks them, each once, and never more at a time
/// than there is room for. Method: an executor that the test turns. Source: auth.md AUTH-10..12,
/// AUTH-53; `FROM_ETCD` is the hash that etcd 3.7.1 stored for the password "r".
class PasswordsTest {
  private static final ByteString FROM_ETCD =
      ByteString.copyFromUtf8("$2a$04$Rx5wVE4ek0bnYuVMhDQRn.eWFHdosaVCK9BB/NHfSum8YM1OBIA9O");

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<Outcome> outcomes = new ArrayList<>();
  private int room = 100;
  private final Passwords passwords =
      new Passwords(
          4,
          task -> {
            if (tasks.size() >= room) {
              throw new RejectedExecutionException();
            }
            tasks.add(task);
          },
          new Random(1)::nextBytes);

  private int run() {
    int ran = 0;
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
      ran++;
    }
    return ran;
  }

  private ByteString hash(String password) {
    List<String> hashes = new ArrayList<>();
    passwords.hash(password, hashes::add);
    run();
    return ByteString.copyFromUtf8(hashes.getFirst());
  }

  private Outcome check(ByteString hash, String password) {
    outcomes.clear();
    passwords.check("u", hash, password, outcomes::add);
    run();
    return outcomes.getFirst();
  }

  @Test
  void hashesAreEtcds() {
    assertEquals(Outcome.RIGHT, check(FROM_ETCD, "r"));
    assertEquals(Outcome.WRONG, check(FROM_ETCD, "R"));
    assertEquals(Outcome.WRONG, check(FROM_ETCD, ""));
    assertEquals(Outcome.WRONG, check(ByteString.EMPTY, ""));
    ByteString empty = hash("");
    assertTrue(empty.toStringUtf8().startsWith("$2a$04$"));
    assertEquals(60, empty.size());
    assertEquals(Outcome.RIGHT, check(empty, ""));
    assertEquals(Outcome.WRONG, check(empty, "x"));
  }

  @Test
  void bytesBeyondThoseOfBcryptDoNotCount() {
    String longest = "0123456789".repeat(7) + "é";
    Passwords.requireHashable(longest);
    assertThrows(EtcdException.class, () -> Passwords.requireHashable(longest + "x"));
    assertEquals(Outcome.RIGHT, check(hash(longest), longest + "x"));
  }

  @Test
  void whatWasRightIsRememberedUntilTheHashChanges() {
    ByteString hash = hash("secret");
    assertEquals(Outcome.RIGHT, check(hash, "secret"));
    outcomes.clear();
    passwords.check("u", hash, "secret", outcomes::add);
    assertEquals(List.of(Outcome.RIGHT), outcomes);
    passwords.check("u", hash("secret"), "secret", outcomes::add);
    assertEquals(1, run());
    assertEquals(Outcome.WRONG, check(hash, "guess"));
    passwords.check("u", hash, "guess", outcomes::add);
    assertEquals(1, run());
  }

  @Test
  void equalChecksAreOneAndGuessesAreFew() {
    for (int i = 0; i < 50; i++) {
      passwords.check("u", FROM_ETCD, "r", outcomes::add);
    }
    for (int i = 0; i < 50; i++) {
      passwords.check("u", FROM_ETCD, "guess " + i, outcomes::add);
    }
    assertEquals(47, outcomes.stream().filter(Outcome.NOT_CHECKED::equals).count());
    passwords.check("other", FROM_ETCD, "r", outcomes::add);
    assertEquals(5, run());
    assertEquals(51, outcomes.stream().filter(Outcome.RIGHT::equals).count());
    assertEquals(3, outcomes.stream().filter(Outcome.WRONG::equals).count());
    assertEquals(Outcome.WRONG, check(FROM_ETCD, "next guess"));
  }

  @Test
  void aFullExecutorRefuses() {
    room = 0;
    passwords.check("u", FROM_ETCD, "r", outcomes::add);
    assertEquals(List.of(Outcome.NOT_CHECKED), outcomes);
    assertThrows(EtcdException.class, () -> passwords.hash("x", _ -> {}));
    room = 1;
    assertEquals(Outcome.RIGHT, check(FROM_ETCD, "r"));
  }
}

package dev.etcdj.core.statemachine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission.Type;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantees who may do what. Method: by example, and against a model over a small alphabet in
/// which every key is looked at by itself. Source: auth.md AUTH-30..36; the model is the rule
/// "a request may when each key that it can touch may".
class AuthStateTest {
  private static final ByteString NONE = ByteString.EMPTY;
  private static final ByteString TO_THE_END = ByteString.copyFrom(new byte[1]);
  private static final long REVISION = 7;

  private static final LeaseKeys LEASES =
      new LeaseKeys() {
        @Override
        public @Nullable ByteString ceilingKey(long lease, ByteString from) {
          List<String> keys =
              lease == 1 ? List.of("a", "c") : lease == 2 ? List.of("a") : List.of();
          String found = new TreeSet<>(keys).ceiling(from.toStringUtf8());
          return found == null ? null : key(found);
        }

        @Override
        public List<Long> ids() {
          return List.of(1L, 2L, 3L);
        }
      };

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static dev.etcdj.proto.authpb.Permission grant(
      Type type, ByteString key, ByteString end) {
    return dev.etcdj.proto.authpb.Permission.newBuilder()
        .setPermType(type)
        .setKey(key)
        .setRangeEnd(end)
        .build();
  }

  private static User user(String name, String... roles) {
    return User.newBuilder()
        .setName(ByteString.copyFromUtf8(name))
        .addAllRoles(List.of(roles))
        .build();
  }

  private static AuthState state(boolean enabled, Map<String, Role> roles, String... rolesOfAlice) {
    return AuthState.of(
        enabled,
        REVISION,
        Map.of("alice", user("alice", rolesOfAlice), "admin", user("admin", "root")),
        roles);
  }

  private static AuthState readsA() {
    Role role = Role.newBuilder().addKeyPermission(grant(Type.READ, key("a"), NONE)).build();
    return state(true, Map.of("r", role), "r", "gone");
  }

  private static @Nullable String refusal(AuthState state, AuthInfo who, Permission needed) {
    EtcdException refusal = state.refusal(who, needed, LEASES);
    return refusal == null ? null : refusal.text();
  }

  @Test
  void whoIsAskedAndInWhichOrder() {
    Permission readA = new Permission.Read(key("a"), NONE);
    AuthState state = readsA();
    AuthInfo alice = new AuthInfo("alice", REVISION);
    assertNull(refusal(state(false, Map.of()), AuthInfo.NONE, readA));
    assertEquals(RpcError.USER_EMPTY.text(), refusal(state, AuthInfo.NONE, readA));
    assertEquals(
        RpcError.AUTH_OLD_REVISION.text(),
        refusal(state, new AuthInfo("alice", REVISION - 1), readA));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(), refusal(state, new AuthInfo("bob", REVISION), readA));
    assertNull(refusal(state, alice, readA));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        refusal(state, alice, new Permission.Write(key("a"), NONE)));
    assertNull(
        refusal(
            state, new AuthInfo("admin", REVISION), new Permission.Write(key("a"), TO_THE_END)));
  }

  @Test
  void rootIsAskedForByNameAlone() {
    AuthState state = readsA();
    assertEquals(RpcError.USER_EMPTY.text(), refusal(state, AuthInfo.NONE, Permission.ROOT));
    assertEquals(
        RpcError.USER_NOT_FOUND.text(), refusal(state, new AuthInfo("bob", 1), Permission.ROOT));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        refusal(state, new AuthInfo("alice", 1), Permission.ROOT));
    assertNull(refusal(state, new AuthInfo("admin", 1), Permission.ROOT));
    AuthInfo alice = new AuthInfo("alice", 1);
    assertNull(refusal(state, alice, new Permission.RootOrUser("alice")));
    assertNull(refusal(state, alice, new Permission.RootOrHolder("r")));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        refusal(state, alice, new Permission.RootOrHolder("other")));
    assertNull(refusal(state, alice, Permission.ANY_USER));
    AuthInfo nameless = new AuthInfo("", REVISION);
    assertNull(refusal(state, nameless, Permission.ANY_USER));
    assertEquals(RpcError.USER_EMPTY.text(), refusal(state, nameless, Permission.ROOT));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(),
        refusal(state, nameless, new Permission.Read(key("a"), NONE)));
    assertEquals(RpcError.USER_EMPTY.text(), refusal(state, AuthInfo.NONE, Permission.ANY_USER));
  }

  @Test
  void aLeaseIsItsKeys() {
    AuthState state = readsA();
    AuthInfo alice = new AuthInfo("alice", REVISION);
    AuthInfo admin = new AuthInfo("admin", REVISION - 1);
    assertNull(refusal(state, alice, new Permission.ReadLease(2)));
    assertNull(refusal(state, alice, new Permission.WriteLease(3)));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(), refusal(state, alice, new Permission.ReadLease(1)));
    assertEquals(
        RpcError.PERMISSION_DENIED.text(), refusal(state, alice, new Permission.ReadAllLeases()));
    // Root need not have been recognised lately.
    assertNull(refusal(state, admin, new Permission.WriteLease(1)));
    assertNull(refusal(state, admin, new Permission.ReadAllLeases()));
  }

  // ---- the model --------------------------------------------------------------------------------

  private static final String LETTERS = "abcd";

  /// All keys of one or two letters and one beyond them, in order; what lies between two of them is
  /// held by a range if both its neighbours are.
  private static List<ByteString> keys() {
    List<ByteString> keys = new ArrayList<>();
    for (char first : LETTERS.toCharArray()) {
      keys.add(key(String.valueOf(first)));
      keys.add(key(first + "\0"));
      for (char second : LETTERS.toCharArray()) {
        keys.add(key(String.valueOf(first) + second));
        keys.add(key(String.valueOf(first) + second + "\0"));
      }
    }
    keys.add(key("z"));
    return keys;
  }

  private static boolean inside(ByteString key, ByteString from, ByteString end) {
    var order = ByteString.unsignedLexicographicalComparator();
    if (end.isEmpty()) {
      return key.equals(from);
    }
    return order.compare(key, from) >= 0 && (end.equals(TO_THE_END) || order.compare(key, end) < 0);
  }

  private static ByteString randomKey(SplittableRandom random) {
    String key = String.valueOf(LETTERS.charAt(random.nextInt(LETTERS.length())));
    return key(random.nextBoolean() ? key : key + LETTERS.charAt(random.nextInt(LETTERS.length())));
  }

  /// A range end that is valid for a grant, and so a range that is not empty for a request.
  private static ByteString randomEnd(SplittableRandom random, ByteString key) {
    int kind = random.nextInt(8);
    if (kind < 3) {
      return NONE;
    } else if (kind == 3) {
      return TO_THE_END;
    }
    ByteString end = randomKey(random);
    return ByteString.unsignedLexicographicalComparator().compare(key, end) < 0 ? end : NONE;
  }

  @Test
  void rolesAddUpToWhatTheyHoldKeyByKey() {
    SplittableRandom random = new SplittableRandom(20);
    List<ByteString> keys = keys();
    int[] answers = new int[2];
    for (int round = 0; round < 2_000; round++) {
      Map<String, Role> roles = new HashMap<>();
      List<String> names = List.of("r0", "r1", "r2");
      for (String name : names) {
        Role.Builder role = Role.newBuilder();
        for (int i = random.nextInt(5); i > 0; i--) {
          ByteString from = randomKey(random);
          Type type = Type.forNumber(random.nextInt(3));
          role.addKeyPermission(grant(type, from, randomEnd(random, from)));
        }
        roles.put(name, role.build());
      }
      String[] held = names.subList(0, random.nextInt(4)).toArray(new String[0]);
      AuthState state = state(true, roles, held);
      for (int i = 0; i < 20; i++) {
        ByteString from = randomKey(random);
        ByteString end = randomEnd(random, from);
        boolean write = random.nextBoolean();
        boolean may =
            keys.stream()
                .filter(key -> inside(key, from, end))
                .allMatch(key -> modelAllows(roles, held, write, key));
        Permission needed =
            write ? new Permission.Write(from, end) : new Permission.Read(from, end);
        assertEquals(
            may,
            refusal(state, new AuthInfo("alice", REVISION), needed) == null,
            () -> needed + " with " + List.of(held) + " of " + roles);
        answers[may ? 1 : 0]++;

        TreeSet<ByteString> attached =
            new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        random.ints(random.nextInt(4), 0, keys.size()).forEach(at -> attached.add(keys.get(at)));
        Permission lease = write ? new Permission.WriteLease(1) : new Permission.ReadLease(1);
        assertEquals(
            attached.stream().allMatch(key -> modelAllows(roles, held, write, key)),
            state.refusal(new AuthInfo("alice", REVISION), lease, new OneLease(attached)) == null,
            () -> lease + " of " + attached + " with " + List.of(held) + " of " + roles);
      }
    }
    assertEquals(2, java.util.Arrays.stream(answers).filter(count -> count > 1_000).count());
  }

  private record OneLease(TreeSet<ByteString> keys) implements LeaseKeys {
    @Override
    public @Nullable ByteString ceilingKey(long lease, ByteString from) {
      return keys.ceiling(from);
    }

    @Override
    public List<Long> ids() {
      return List.of(1L);
    }
  }

  private static boolean modelAllows(
      Map<String, Role> roles, String[] held, boolean write, ByteString key) {
    for (String name : held) {
      for (var grant : roles.getOrDefault(name, Role.getDefaultInstance()).getKeyPermissionList()) {
        boolean kind = grant.getPermType() != (write ? Type.READ : Type.WRITE);
        if (kind && inside(key, grant.getKey(), grant.getRangeEnd())) {
          return true;
        }
      }
    }
    return false;
  }
}

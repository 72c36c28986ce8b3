package dev.etcdj.conformance;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.WatchCancelRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// Random programs of several users, who may do different things, take turns, and get and lose
/// rights meanwhile. The same seed and number give the same program.
final class UserGenerator {
  private static final int MIN_STEPS = 80;
  private static final int MAX_STEPS = 400;
  private static final int MAX_WATCHERS = 20;

  /// Go sorts a longer list in an order of its own among equal keys.
  private static final int MAX_GRANTS = 12;

  private static final List<String> USERS = List.of("u1", "u2", "u3", "u4");
  private static final List<String> ROLES = List.of("r1", "r2", "r3", "r4");

  /// Before the name of a caller who shows a certificate instead of a token.
  private static final String BY_CERTIFICATE = "~";

  private static final List<String> CERTIFIED =
      List.of("u1", "u2", "u3", "u4", "root", "stranger", "");

  private final String name;
  private final boolean certificates;
  private final SplittableRandom random;
  private final Requests requests;
  private final List<Step> steps = new ArrayList<>();
  private final Map<String, Integer> grants = new HashMap<>();
  private final List<Step.Watch> watching = new ArrayList<>();
  private String caller = "root";
  private int streams;
  private int watchers;

  private UserGenerator(long seed, long number, boolean certificates) {
    this.certificates = certificates;
    this.name = "seed " + seed + ", program " + number + " with users";
    this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + number);
    this.requests = new Requests(random, false, true);
    requests.withoutEmptyRanges();
  }

  static Program program(long seed, long number) {
    return new UserGenerator(seed, number, false).program();
  }

  /// Some callers have no token but a certificate, for [Listener#MUTUAL_TLS].
  static Program programWithCertificates(long seed, long number) {
    return new UserGenerator(seed, number, true).program();
  }

  private Program program() {
    addUser("root");
    call(
        Verb.USER_GRANT_ROLE,
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    ROLES.forEach(this::addRole);
    USERS.forEach(this::addUser);
    for (int i = 0; i < 3 * ROLES.size(); i++) {
      grant();
      giveRole();
    }
    call(Verb.AUTH_ENABLE, Verb.AUTH_ENABLE.request());
    logIn("root");
    USERS.forEach(this::logIn);
    int length = MIN_STEPS + random.nextInt(MAX_STEPS - MIN_STEPS);
    while (steps.size() < length) {
      if (requests.chance(0.3)) {
        caller = anybody();
      }
      int kind = random.nextInt(20);
      if (kind < 14) {
        keyValue();
      } else if (kind < 16) {
        lease();
      } else if (kind < 17) {
        watch();
      } else if (kind < 18) {
        logIn(one(USERS));
      } else {
        users();
      }
    }
    return new Program(name, List.of(), false, steps);
  }

  private String anybody() {
    if (certificates && requests.chance(0.3)) {
      return BY_CERTIFICATE + one(CERTIFIED);
    }
    return switch (random.nextInt(20)) {
      // Without a token, and with one that nobody has.
      case 0 -> "";
      case 1 -> "nobody";
      case 2, 3, 4 -> "root";
      default -> one(USERS);
    };
  }

  private <T> T one(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private Map<String, String> metadata() {
    if (caller.startsWith(BY_CERTIFICATE)) {
      return Map.of(Run.CERTIFICATE, caller.substring(BY_CERTIFICATE.length()));
    }
    return caller.isEmpty() ? Map.of() : Map.of("token", "@" + caller);
  }

  private void call(Verb verb, Message request) {
    steps.add(new Step.Call(verb, request, metadata()));
  }

  private void keyValue() {
    if (certificates && requests.chance(0.05)) {
      RangeRequest range = requests.range();
      call(
          Verb.RANGE_STREAM,
          RangeRequest.newBuilder()
              .setKey(range.getKey())
              .setRangeEnd(range.getRangeEnd())
              .setRevision(range.getRevision())
              .build());
      return;
    }
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> call(Verb.PUT, requests.put());
      case 3 -> call(Verb.DELETE, requests.delete());
      case 4, 5 -> call(Verb.TXN, requests.txn());
      default -> {
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
          call(Verb.RANGE, requests.range());
        }
      }
    }
  }

  /// As in [Generator].
  private void lease() {
    long id = requests.lease();
    switch (random.nextInt(7)) {
      case 0, 1 ->
          call(
              Verb.GRANT,
              LeaseGrantRequest.newBuilder().setID(id).setTTL(100_000 + 1_000 * id).build());
      case 2 -> call(Verb.REVOKE, LeaseRevokeRequest.newBuilder().setID(id).build());
      case 3, 4 ->
          call(
              Verb.TTL,
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(requests.chance(0.7)).build());
      case 5 -> call(Verb.LEASES, Verb.LEASES.request());
      default ->
          // A refusal ends the stream.
          steps.add(
              new Step.KeepAlive(
                  "K" + streams++,
                  LeaseKeepAliveRequest.newBuilder().setID(id).build(),
                  metadata()));
    }
  }

  private void watch() {
    if (watchers++ < MAX_WATCHERS) {
      ByteString key = requests.key();
      WatchCreateRequest create =
          WatchCreateRequest.newBuilder()
              .setKey(key)
              .setRangeEnd(requests.rangeEnd(key))
              .setPrevKv(requests.chance(0.5))
              .setWatchId(watchers)
              .build();
      watching.add(
          new Step.Watch(
              "W" + caller,
              WatchRequest.newBuilder().setCreateRequest(create).build(),
              metadata()));
      steps.add(watching.getLast());
    }
  }

  /// Cancels the watchers of `users`, who may be about to lose a permission. We would end those
  /// watchers, and etcd would not (WATCH-15). The watchers of all others must go on.
  private void cancelWatchersOf(List<String> users) {
    List<Step.Watch> ending =
        watching.stream()
            .filter(watch -> users.stream().anyMatch(watch.stream()::endsWith))
            .toList();
    if (!ending.isEmpty()) {
      steps.add(new Step.Settle());
    }
    for (Step.Watch watch : ending) {
      var cancel =
          WatchCancelRequest.newBuilder()
              .setWatchId(watch.request().getCreateRequest().getWatchId());
      steps.add(
          new Step.Watch(
              watch.stream(),
              WatchRequest.newBuilder().setCancelRequest(cancel).build(),
              watch.metadata()));
    }
    watching.removeAll(ending);
  }

  // ---- users and roles --------------------------------------------------------------------------

  /// Mostly as somebody who may.
  private void users() {
    String before = caller;
    if (requests.chance(0.8)) {
      caller = "root";
    }
    switch (random.nextInt(14)) {
      case 0, 1, 2 -> grant();
      case 3, 4 -> revoke();
      case 5, 6 -> giveRole();
      case 7 -> {
        String user = one(USERS);
        cancelWatchersOf(List.of(user));
        call(
            Verb.USER_REVOKE_ROLE,
            AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(one(ROLES)).build());
      }
      case 8 -> {
        String role = one(ROLES);
        cancelWatchersOf(USERS);
        call(Verb.ROLE_DELETE, AuthRoleDeleteRequest.newBuilder().setRole(role).build());
        addRole(role);
      }
      case 9 -> {
        String user = one(USERS);
        cancelWatchersOf(List.of(user));
        call(Verb.USER_DELETE, AuthUserDeleteRequest.newBuilder().setName(user).build());
        addUser(user);
      }
      case 10 ->
          call(
              Verb.USER_CHANGE_PASSWORD,
              AuthUserChangePasswordRequest.newBuilder()
                  .setName(one(USERS))
                  .setPassword(one(List.of("root", "root", "other", "")))
                  .build());
      case 11 -> call(Verb.USER_GET, AuthUserGetRequest.newBuilder().setName(one(USERS)).build());
      case 12 -> call(Verb.ROLE_GET, AuthRoleGetRequest.newBuilder().setRole(one(ROLES)).build());
      default -> {
        Verb verb = one(List.of(Verb.AUTH_STATUS, Verb.USER_LIST, Verb.ROLE_LIST));
        call(verb, verb.request());
      }
    }
    caller = before;
  }

  /// With the password `root`, like all here.
  private void addUser(String user) {
    call(Verb.USER_ADD, AuthUserAddRequest.newBuilder().setName(user).setPassword("root").build());
  }

  private void logIn(String user) {
    call(
        Verb.AUTHENTICATE,
        AuthenticateRequest.newBuilder().setName(user).setPassword("root").build());
  }

  private void addRole(String role) {
    call(Verb.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName(role).build());
  }

  private void giveRole() {
    call(
        Verb.USER_GRANT_ROLE,
        AuthUserGrantRoleRequest.newBuilder().setUser(one(USERS)).setRole(one(ROLES)).build());
  }

  private void grant() {
    String role = one(ROLES);
    if (grants.merge(role, 1, Integer::sum) <= MAX_GRANTS) {
      // A grant for a range that the role has replaces the access.
      cancelWatchersOf(USERS);
      ByteString key = requests.key();
      call(
          Verb.ROLE_GRANT_PERMISSION,
          AuthRoleGrantPermissionRequest.newBuilder()
              .setName(role)
              .setPerm(
                  Permission.newBuilder()
                      .setPermTypeValue(random.nextInt(3))
                      .setKey(key)
                      .setRangeEnd(requests.rangeEnd(key)))
              .build());
    }
  }

  private void revoke() {
    cancelWatchersOf(USERS);
    ByteString key = requests.key();
    call(
        Verb.ROLE_REVOKE_PERMISSION,
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(one(ROLES))
            .setKey(key)
            .setRangeEnd(requests.rangeEnd(key))
            .build());
  }
}

package dev.etcdj.core.statemachine.state;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.check.InvariantViolation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The current users and roles. They are replicated through Raft and stored in the backend
/// (AUTH-1). The apply loop changes them. Any thread may call [#current] to get an immutable,
/// consistent snapshot.
public final class AuthStore implements StatePart {
  private static final byte[] ON = {1};
  private static final byte[] OFF = {0};

  // The apply loop replaces this snapshot on each change. The threads that serve requests read it.
  private volatile AuthState current = AuthState.INITIAL;

  /// The names of the users that hold each role, so that deleting a role visits no other user. Only
  /// the apply loop uses it.
  private final SetMultimap<String, String> holders = HashMultimap.create();

  /// Is notified of logins and logouts. This field is set during startup, before the apply loop
  /// runs.
  private AuthListener listener = AuthListener.NONE;

  private final List<BiConsumer<AuthState, AuthState>> observers = new CopyOnWriteArrayList<>();

  /// Gives `observer` the old and the new state after each change. It runs on the apply loop before
  /// the next entry is applied, and must not block.
  public void onChange(BiConsumer<AuthState, AuthState> observer) {
    observers.add(observer);
  }

  private void publish(AuthState after) {
    AuthState before = current;
    current = after;
    observers.forEach(observer -> observer.accept(before, after));
  }

  /// Sets the listener for logins and logouts. Call this before the apply loop starts.
  public void listen(AuthListener listener) {
    this.listener = listener;
  }

  public AuthState current() {
    return current;
  }

  /// Whether authentication is enabled in the stored state.
  public static boolean isEnabled(ReadView view) {
    byte[] enabled = view.get(Bucket.AUTH, RowKeys.authEnabled());
    return enabled != null && enabled.length == 1 && enabled[0] == 1;
  }

  @Override
  public void load(ReadView view) {
    byte[] revision = view.get(Bucket.AUTH, RowKeys.authRevision());
    Map<String, User> users = new HashMap<>();
    NamedRows.forEach(
        view,
        Bucket.AUTH_USERS,
        (name, row) -> users.put(name.toStringUtf8(), parse(User.parser(), row)));
    Map<String, Role> roles = new HashMap<>();
    NamedRows.forEach(
        view,
        Bucket.AUTH_ROLES,
        (name, row) -> roles.put(name.toStringUtf8(), parse(Role.parser(), row)));
    publish(
        AuthState.of(
            isEnabled(view),
            revision == null ? AuthState.INITIAL.revision() : RowKeys.authRevision(revision),
            users,
            roles));
    holders.clear();
    users.keySet().forEach(name -> forEachRole(current, name, holders::put));
    // Simple tokens are kept only in memory, so they become invalid when the users are reloaded
    // from the store (AUTH-58).
    listener.allLoggedOut();
  }

  private static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolation("a row of users or roles does not decode: " + e);
    }
  }

  /// Executes an auth command, and adds its changes to `batch`. Runs on the apply loop.
  ///
  /// @param index the log index of the command's entry
  /// @param kvRevision the revision of the key-value store, for the response header
  /// @throws dev.etcdj.proto.status.EtcdException if the command is refused, in which case nothing
  ///     has changed
  ApplyResult apply(AuthCommand command, long index, long kvRevision, WriteBatch batch) {
    AuthChange change = new AuthChange(current, holders, index, kvRevision);
    ApplyResult result = change.execute(command);
    AuthState after = change.after();
    AuthLog.applied(command, current, after);
    if (after != current) {
      write(current, after, change, batch);
      for (String name : change.changedUsers()) {
        forEachRole(current, name, holders::remove);
        forEachRole(after, name, holders::put);
      }
      publish(after);
    }
    change.notifyListener(listener);
    return result;
  }

  private static void forEachRole(AuthState state, String name, BiConsumer<String, String> action) {
    User user = state.users().getOrDefault(name, User.getDefaultInstance());
    user.getRolesList().forEach(role -> action.accept(role, name));
  }

  private static void write(
      AuthState before, AuthState after, AuthChange change, WriteBatch batch) {
    if (before.enabled() != after.enabled()) {
      batch.put(Bucket.AUTH, RowKeys.authEnabled(), after.enabled() ? ON : OFF);
    }
    if (before.revision() != after.revision()) {
      batch.put(Bucket.AUTH, RowKeys.authRevision(), RowKeys.authRevisionValue(after.revision()));
    }
    for (String name : change.changedUsers()) {
      write(Bucket.AUTH_USERS, name, after.users().get(name), batch);
    }
    for (String name : change.changedRoles()) {
      write(Bucket.AUTH_ROLES, name, after.roles().get(name), batch);
    }
  }

  private static void write(
      Bucket bucket, String name, @Nullable MessageLite row, WriteBatch batch) {
    ByteString key = ByteString.copyFromUtf8(name);
    if (row == null) {
      NamedRows.delete(batch, bucket, key);
    } else {
      NamedRows.put(batch, bucket, key, row.toByteArray());
    }
  }
}

package dev.etcdj.core.pipeline;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Follows the permissions of the user of one open stream. It looks at the user and not at the
/// token, so a token that expires or a password that changes ends nothing.
///
/// The apply loop records a change before it applies the next entry, and the stream's event loop
/// takes it.
public final class StreamAccess {
  private enum Change {
    NONE,
    PERMISSIONS,
    /// A user that is added later under the same name is another user.
    USER_DELETED
  }

  private final ReplicatedState state;
  private final Consumer<StreamAccess> onChange;
  private final AtomicReference<Change> change = new AtomicReference<>(Change.NONE);

  // Written by the event loop, and read by the apply loop. Empty for an anonymous caller.
  private volatile String user;

  StreamAccess(ReplicatedState state, String user, Consumer<StreamAccess> onChange) {
    this.state = state;
    this.user = user;
    this.onChange = onChange;
  }

  /// Names the stream's user. Call it before the user's permission is checked, so that no change
  /// falls between the two.
  public void identify(AuthInfo principal) {
    if (principal.revision() != 0) {
      user = principal.user();
    }
  }

  /// Runs on the apply loop.
  void authChanged(AuthState before, AuthState after) {
    String name = user;
    if (!after.mayPermitLessThan(before, name)) {
      return;
    }
    if (before.users().containsKey(name) && !after.users().containsKey(name)) {
      change.set(Change.USER_DELETED);
    } else {
      change.compareAndSet(Change.NONE, Change.PERMISSIONS);
    }
    onChange.accept(this);
  }

  /// Returns a test for the permissions that the user still has, or null if the user has lost none
  /// since the last call.
  public @Nullable Predicate<Permission> takeChange() {
    if (change.get() == Change.NONE) {
      return null;
    }
    if (change.getAndSet(Change.NONE) == Change.USER_DELETED) {
      return _ -> false;
    }
    AuthState auth = state.auth().current();
    AuthInfo principal = new AuthInfo(user, auth.revision());
    return needed -> auth.refusal(principal, needed, state.leases()) == null;
  }
}

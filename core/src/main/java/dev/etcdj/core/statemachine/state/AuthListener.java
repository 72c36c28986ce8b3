package dev.etcdj.core.statemachine.state;

/// Is notified of the logins and logouts that applied entries cause. The methods run on the apply
/// loop, before other threads can see that the entry is applied. They must not block.
public interface AuthListener {
  /// A listener that ignores all events.
  AuthListener NONE =
      new AuthListener() {
        @Override
        public void loggedIn(String user, String token) {}

        @Override
        public void loggedOut(String user) {}

        @Override
        public void allLoggedOut() {}
      };

  /// Called when `user` has logged in, which makes `token` valid.
  void loggedIn(String user, String token);

  /// Called when `user` was deleted or got a new password. Both invalidate the user's tokens.
  void loggedOut(String user);

  /// Called when all tokens become invalid, because authentication was disabled or all users were
  /// reloaded from the store.
  void allLoggedOut();
}

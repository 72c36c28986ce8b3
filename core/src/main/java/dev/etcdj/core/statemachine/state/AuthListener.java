package dev.etcdj.core.statemachine.state;

/// Observes the logins and logouts that applied entries cause. Its methods run on the apply loop,
/// before readers can see that the entry is applied, and must not block.
public interface AuthListener {
  /// Does nothing.
  AuthListener NONE =
      new AuthListener() {
        @Override
        public void loggedIn(String user, String token) {}

        @Override
        public void loggedOut(String user) {}

        @Override
        public void allLoggedOut() {}
      };

  /// Called when `token` becomes a valid token of `user`.
  void loggedIn(String user, String token);

  /// Called when the user was deleted or its password was changed, which invalidates its tokens.
  void loggedOut(String user);

  /// Called when all tokens become invalid, because authentication was disabled or all users were
  /// reloaded from the store.
  void allLoggedOut();
}

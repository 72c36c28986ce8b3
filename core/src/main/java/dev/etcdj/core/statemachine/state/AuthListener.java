package dev.etcdj.core.statemachine.state;

/// Is told what the log does to those who have logged in. On the apply loop, before readers can see
/// that the entry is applied; must not block.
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

  /// `token` stands for `user` from now on.
  void loggedIn(String user, String token);

  /// The user is gone or has another password: no token stands for him any more.
  void loggedOut(String user);

  /// No token stands for anybody: authentication was switched off, or all users were replaced.
  void allLoggedOut();
}

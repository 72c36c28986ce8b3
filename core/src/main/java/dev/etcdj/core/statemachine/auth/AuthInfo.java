package dev.etcdj.core.statemachine.auth;

/// Who asks, as far as permissions go. Travels with a call and in the header of its entry.
///
/// @param user name of the user, empty when there is none
/// @param revision of the users and roles when the user was recognised; 0 without a user
public record AuthInfo(String user, long revision) {
  /// Nobody: authentication is off, or the member itself asks.
  public static final AuthInfo NONE = new AuthInfo("", 0);
}

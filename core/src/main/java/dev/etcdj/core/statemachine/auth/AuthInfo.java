package dev.etcdj.core.statemachine.auth;

/// The principal of a request, against which permissions are checked. The call carries it, and so
/// does the header of the call's log entry.
///
/// @param user the user name; empty if there is no user
/// @param revision the auth revision at which the user was authenticated; 0 if there is no user
public record AuthInfo(String user, long revision) {
  /// No principal: authentication is disabled, or the member itself makes the request.
  public static final AuthInfo NONE = new AuthInfo("", 0);
}

package dev.etcdj.core.statemachine.auth;

/// The principal of a request: the user whose permissions are checked. The principal is attached to
/// the gRPC call, and is copied into the header of the log entry if the call proposes one.
///
/// @param user the user name; empty if there is no user
/// @param revision the auth revision at which the user was authenticated; 0 if there is no user
public record AuthInfo(String user, long revision) {
  /// The empty principal, for a request without an authenticated user. For example, authentication
  /// is disabled, or the member itself makes the request.
  public static final AuthInfo NONE = new AuthInfo("", 0);
}

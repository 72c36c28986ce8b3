/// Authenticates callers by password, and issues and verifies their tokens.
///
/// Read in this order: [TokenProvider], its implementations [SimpleTokens] and `JwtTokens`,
/// [Passwords], then [Credentials] (the configured combination). Permissions are checked in
/// `statemachine.auth`.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | any | finds the user of a token, and requests a password check | nothing |
/// | apply-loop | creates and invalidates simple tokens | nothing |
/// | passwords | runs bcrypt and signs tokens | the CPU |
///
/// There are limits on tokens, cached checks, queued checks, and the checks for one user.
@NullMarked
package dev.etcdj.server.api.login;

import org.jspecify.annotations.NullMarked;

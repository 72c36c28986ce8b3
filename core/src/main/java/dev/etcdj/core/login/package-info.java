/// Verifies passwords, and issues and looks up tokens.
///
/// Read in this order: [TokenProvider], its implementation [SimpleTokens], then [Passwords].
/// Permissions are checked in `statemachine.auth`.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | any | finds the user of a token, and requests a password check | nothing |
/// | apply-loop | creates and invalidates simple tokens | nothing |
/// | passwords | runs bcrypt | nothing, but one run takes tens of milliseconds |
///
/// There are limits on the number of stored tokens, of cached password checks, of queued password
/// checks, and of concurrent password checks for one user.
@NullMarked
package dev.etcdj.core.login;

import org.jspecify.annotations.NullMarked;

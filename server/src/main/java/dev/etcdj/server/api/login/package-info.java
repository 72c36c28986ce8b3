/// Reads `--auth-token`, and adds JSON Web Tokens to the simple tokens of `core`.
///
/// Read in this order: [TokenOptions], [Logins], then `JwtTokens`, which signs on the threads that
/// hash passwords.
@NullMarked
package dev.etcdj.server.api.login;

import org.jspecify.annotations.NullMarked;

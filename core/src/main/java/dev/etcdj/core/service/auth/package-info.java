/// Serves the Auth service, and identifies callers by their tokens.
///
/// Read in this order: [AuthOperations], [PasswordOperations] (the RPCs that hash or verify a
/// password), [TokenAuthenticator].
@NullMarked
package dev.etcdj.core.service.auth;

import org.jspecify.annotations.NullMarked;

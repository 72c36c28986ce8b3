/// How callers prove who they are: passwords, and the tokens that stand for them afterwards.
///
/// Read in this order: [dev.etcdj.server.api.login.TokenProvider], its two kinds
/// [dev.etcdj.server.api.login.SimpleTokens] and [dev.etcdj.server.api.login.JwtTokens], then
/// [dev.etcdj.server.api.login.Passwords]; [dev.etcdj.server.api.login.Credentials] holds what a
/// member is configured to use. What users may do is decided in `auth`.
///
/// | thread     | does                                                     | may block on |
/// |------------|----------------------------------------------------------|--------------|
/// | any        | finds out whose a token is; asks for a check             | nothing      |
/// | apply-loop | makes and ends simple tokens                             | nothing      |
/// | passwords  | bcrypt, signatures of tokens                             | the CPU      |
///
/// Bounded: tokens, remembered checks, checks that wait, and checks of one user.
@NullMarked
package dev.etcdj.server.api.login;

import org.jspecify.annotations.NullMarked;

/// Decides whether a user has permission for a request.
///
/// Read in this order: [AuthInfo] (the caller), [Permission] (what a request needs), [Permissions]
/// (what each operation on keys needs), [AuthState] (holds users and roles, and decides), then
/// `UserRights` and `GrantedKeys`. Authentication is in the package `login`, and changes to users
/// and roles are in `state`.
///
/// All classes are immutable or stateless, so they are thread-safe.
@NullMarked
package dev.etcdj.core.statemachine.auth;

import org.jspecify.annotations.NullMarked;

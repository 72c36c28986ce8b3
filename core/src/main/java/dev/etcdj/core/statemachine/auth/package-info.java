/// Decides whether a user has permission for a request.
///
/// Read in this order: [AuthInfo] (the user who makes a request), [Permission] (the permission that
/// a request needs), [Permissions] (computes that permission for operations on keys), [AuthState]
/// (holds users and roles, and checks permissions), then `UserRights`, `RoleRights` and
/// `GrantedKeys`. A `PersistentMap` lets successive states share their users and roles.
/// Authentication is in the package `login`. The code that changes users and roles is in the
/// package `state`.
///
/// All classes are immutable or stateless, so they are thread-safe.
@NullMarked
package dev.etcdj.core.statemachine.auth;

import org.jspecify.annotations.NullMarked;

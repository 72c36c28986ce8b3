/// Who may do what.
///
/// Read in this order: [dev.etcdj.server.statemachine.auth.AuthInfo] says who asks,
/// [dev.etcdj.server.statemachine.auth.Permission] what a request needs,
/// [dev.etcdj.server.statemachine.auth.Permissions] what the operations on keys need, and
/// [dev.etcdj.server.statemachine.auth.AuthState] holds users and roles and decides. `UserRights`
/// and `GrantedKeys` are what it decides by.
///
/// How somebody proves who he is stands in `login`, how users and roles change in `state`.
///
/// Everything here is an immutable value or a function: any thread.
@NullMarked
package dev.etcdj.server.statemachine.auth;

import org.jspecify.annotations.NullMarked;

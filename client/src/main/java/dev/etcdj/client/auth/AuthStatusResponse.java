package dev.etcdj.client.auth;

import dev.etcdj.client.transport.ResponseHeader;

/// Whether authentication is enabled.
///
/// @param authRevision counts the changes of users, roles and permissions; unsigned
public record AuthStatusResponse(ResponseHeader header, boolean enabled, long authRevision) {}

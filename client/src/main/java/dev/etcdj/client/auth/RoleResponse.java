package dev.etcdj.client.auth;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The permissions of a role.
public record RoleResponse(ResponseHeader header, List<RolePermission> permissions) {}

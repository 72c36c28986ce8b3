package dev.etcdj.client.auth;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The names of all roles.
public record RoleListResponse(ResponseHeader header, List<String> roles) {}

package dev.etcdj.client.auth;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The names of all users.
public record UserListResponse(ResponseHeader header, List<String> users) {}

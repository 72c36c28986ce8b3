package dev.etcdj.client.auth;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The roles of a user.
public record UserResponse(ResponseHeader header, List<String> roles) {}

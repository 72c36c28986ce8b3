package dev.etcdj.server.transport.http;

/// What the connections of one port have in common.
///
/// @param idleNanos a connection that owes bytes this long is closed; 0 for never
public record HttpServerOptions(Router router, long idleNanos) {}

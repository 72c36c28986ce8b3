package dev.etcdj.core.login;

/// The two ways in which a caller proves its identity.
public record Credentials(Passwords passwords, TokenProvider tokens) {}

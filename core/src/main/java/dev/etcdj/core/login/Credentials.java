package dev.etcdj.core.login;

/// Verifies the two kinds of credentials that a client can present: passwords and tokens.
public record Credentials(Passwords passwords, TokenProvider tokens) {}

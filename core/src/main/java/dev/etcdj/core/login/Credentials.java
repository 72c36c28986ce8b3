package dev.etcdj.core.login;

/// The objects that verify the two kinds of client credentials: passwords and tokens.
public record Credentials(Passwords passwords, TokenProvider tokens) {}

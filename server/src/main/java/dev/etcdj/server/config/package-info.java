/// Defines the settings of a member, with their defaults and checks.
///
/// Start with [ServerConfig], which holds one record for each group of settings, and its builder.
/// The package `flags` fills it from the command line, the environment or a file. [Version] holds
/// the versions of this build.
///
/// Settings are immutable, so any thread may read them. This is the lowest room: it uses no other.
@NullMarked
package dev.etcdj.server.config;

import org.jspecify.annotations.NullMarked;

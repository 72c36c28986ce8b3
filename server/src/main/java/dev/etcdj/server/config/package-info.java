/// Settings of a member: what they are, their defaults and their checks.
///
/// [dev.etcdj.server.config.ServerConfig] has the groups and their builder. How an operator gives
/// them is the business of `dev.etcdj.server.config.flags`.
@NullMarked
package dev.etcdj.server.config;

import org.jspecify.annotations.NullMarked;

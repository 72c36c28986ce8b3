/// Shows operators what a member does.
///
/// Each package is one way to look: `metrics`, `logging`, `tracing`, `debug`, `usage`, `traffic`,
/// `slowlog` and `audit`; `requests` describes requests for the last three. They read the lower
/// rooms, which do not import them; the room `member` connects the two.
@NullMarked
package dev.etcdj.server.observability;

import org.jspecify.annotations.NullMarked;

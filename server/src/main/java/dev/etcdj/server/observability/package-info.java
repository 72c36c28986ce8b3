/// Shows operators what a member does.
///
/// Each package is one way to look: `metrics`, `logging`, `tracing`, `debug`, `usage`, `history`,
/// `traffic`, `slowlog` and `audit`; `requests` describes requests for the last four. They read the
/// lower rooms, which do not import them; the room `member` connects the two.
@NullMarked
package dev.etcdj.server.observability;

import org.jspecify.annotations.NullMarked;

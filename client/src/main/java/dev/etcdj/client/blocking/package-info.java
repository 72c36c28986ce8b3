/// The APIs with methods that wait: start with [BlockingClient]. Each method calls the one that
/// returns a future and waits on the caller's thread, so both forms follow the same rules.
@NullMarked
package dev.etcdj.client.blocking;

import org.jspecify.annotations.NullMarked;

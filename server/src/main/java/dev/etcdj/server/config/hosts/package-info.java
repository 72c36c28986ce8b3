/// Compares the configured URLs by their addresses, and waits for names that do not resolve yet.
///
/// Read in this order: [UrlComparison], [Retries]. The code runs on the starting thread and blocks
/// on the name server.
@NullMarked
package dev.etcdj.server.config.hosts;

import org.jspecify.annotations.NullMarked;

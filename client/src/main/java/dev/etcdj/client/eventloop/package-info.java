/// The threads that all clients of a JVM share. The module does not export this package.
@NullMarked
package dev.etcdj.client.eventloop;

import org.jspecify.annotations.NullMarked;

/// The blocking APIs: start with [BlockingClient]. Each method calls its asynchronous counterpart
/// and waits on the caller's thread, so retries and errors are the same in both forms.
@NullMarked
package dev.etcdj.client.blocking;

import org.jspecify.annotations.NullMarked;

/// Serves the Inspect service, whose reports `doctor`, `top` and `du` read.
@NullMarked
package dev.etcdj.server.api.service.inspect;

import org.jspecify.annotations.NullMarked;

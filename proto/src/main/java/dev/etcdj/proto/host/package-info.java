/// Holds what the server and its clients both need from the host that they run on.
@NullMarked
package dev.etcdj.proto.host;

import org.jspecify.annotations.NullMarked;

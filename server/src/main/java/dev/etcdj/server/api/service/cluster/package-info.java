/// Serves the Cluster service, which lists and changes the members.
@NullMarked
package dev.etcdj.server.api.service.cluster;

import org.jspecify.annotations.NullMarked;

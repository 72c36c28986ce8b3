/// Testcontainers support, for tests that need a separate process or etcd itself:
/// [dev.etcdj.containers.EtcdContainer].
@NullMarked
package dev.etcdj.containers;

import org.jspecify.annotations.NullMarked;

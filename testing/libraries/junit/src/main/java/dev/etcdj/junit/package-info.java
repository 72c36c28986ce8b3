/// Members of etcd-j for JUnit tests: [dev.etcdj.junit.EmbeddedEtcd] on a class or method gives its
/// tests a cluster of their own, by parameters.
@NullMarked
package dev.etcdj.junit;

import org.jspecify.annotations.NullMarked;

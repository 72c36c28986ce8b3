package dev.etcdj.conformance.incident;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/// The findings that a test causes and ends. [IncidentFixture] fails the test unless the command of
/// each has run, `doctor` has stopped reporting it, and `doctor --since` shows it as over.
@Retention(RetentionPolicy.RUNTIME)
@interface Ends {
  Kind[] value();

  /// False if the members run etcd, or the operator is not root. Such a test does not count for
  /// [IncidentCoverageTest].
  boolean history() default true;
}

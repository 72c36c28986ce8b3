package dev.etcdj.conformance.incident;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/// The findings that a test causes and ends. [IncidentFixture] fails the test unless the command of
/// each has run, and `doctor` has stopped reporting it.
@Retention(RetentionPolicy.RUNTIME)
@interface Ends {
  Kind[] value();
}

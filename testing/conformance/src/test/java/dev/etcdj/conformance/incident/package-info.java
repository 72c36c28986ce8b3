/// Causes each incident that `etcdctl-j doctor` knows on real members, and ends it with the printed
/// commands.
///
/// Read in this order: `IncidentFixture`, `OperatorShell`, `IncidentMember`, then the tests.
@NullMarked
package dev.etcdj.conformance.incident;

import org.jspecify.annotations.NullMarked;

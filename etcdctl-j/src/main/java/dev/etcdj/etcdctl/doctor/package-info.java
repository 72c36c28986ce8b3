/// The `doctor` command, which looks for problems in a cluster.
///
/// Read in this order: `Doctor`, `CheckupReader` (asks the members), `MemberCheckup` (what one of
/// them said), then the rules, which turn readings into `Finding`s. The rules ask no member and
/// read no clock. They judge counters by their change during the checkup, never by their totals, so
/// that trouble that is over is not reported and new trouble is not averaged away. `Notes` says
/// what they could not judge. `NextSteps` and `CommandLines` write the commands of the findings.
///
/// `PastFindings` runs the same rules over the history, which `RecordedCheckups` turns into
/// checkups.
@NullMarked
package dev.etcdj.etcdctl.doctor;

import org.jspecify.annotations.NullMarked;

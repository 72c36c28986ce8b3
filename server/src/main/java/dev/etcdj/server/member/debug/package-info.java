/// What an operator may ask of the running process by HTTP:
/// [dev.etcdj.server.member.debug.DebugVars] for numbers,
/// [dev.etcdj.server.member.debug.FlightRecordings] for a profile.
@NullMarked
package dev.etcdj.server.member.debug;

import org.jspecify.annotations.NullMarked;

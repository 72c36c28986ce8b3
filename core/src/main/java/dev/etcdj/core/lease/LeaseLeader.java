package dev.etcdj.core.lease;

import java.util.function.Consumer;

/// The leader to which [LeaseRenewals] sends requests: either this member or another one. Each
/// method makes one attempt, and calls `done` once, on any thread.
sealed interface LeaseLeader permits LocalLeader, RemoteLeader {
  void renew(long id, Consumer<LeaseOutcome<Renewal>> done);

  void timeToLive(long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done);
}

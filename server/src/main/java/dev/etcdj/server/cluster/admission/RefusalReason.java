package dev.etcdj.server.cluster.admission;

import dev.etcdj.proto.status.EtcdException;
import java.util.Locale;

/// Why a call was refused with `too many requests`. The name is the label of a metric.
public enum RefusalReason {
  /// As many calls are open as the heap allows.
  OPEN_CALLS,
  /// The requests under way have used up their share of memory.
  REQUEST_MEMORY,
  /// A write waited for its whole time limit for the memory that its response needs.
  RESPONSE_MEMORY,
  /// Too many committed entries wait for apply (KV-24).
  APPLY_BACKLOG,
  /// More proposals are pending than the cluster finishes soon.
  PROPOSAL_BACKLOG,
  /// The member has not yet sent the events of earlier writes to watchers that read.
  WATCH_BACKLOG,
  /// The queue of proposals for the raft loop is full.
  RAFT_QUEUE,
  /// The queue of linearizable reads, or that of large reads, is full.
  READ_QUEUE,
  /// The queue for checking passwords and signing tokens is full.
  PASSWORD_QUEUE,
  /// The limit of a [MaintenanceTask] is reached.
  MAINTENANCE;

  /// The value of the metric's label.
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// The error for the client.
  public EtcdException exception() {
    return new OverloadedException(this);
  }
}

package dev.etcdj.core.refusal;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Locale;

/// Why a call was refused. The name is the label of a metric.
public enum RefusalReason {
  /// The pool is empty, and the call belongs to its largest holder.
  OPEN_CALLS,
  /// The pool has no room for the request, nor for letting it wait.
  REQUEST_MEMORY,
  /// A call waited for the memory of its response: in a full queue, or for too long.
  RESPONSE_MEMORY,
  /// The request exceeds a size limit. Its error names the limit,
  /// because a retry would not help.
  SIZE_LIMIT,

  /// Never counted: writes wait in the write window while apply is behind (KV-24). The label stays.
  APPLY_BACKLOG,
  /// A write waited for the write window: in the longest queue when the queues were full, or for
  // too
  /// long.
  PROPOSAL_BACKLOG,
  /// As [#PROPOSAL_BACKLOG], for a write whose key has watchers that are behind.
  WATCH_BACKLOG,
  /// The queue of proposals for the raft loop is full.
  RAFT_QUEUE,
  /// The queue of linearizable reads, or that of large reads, is full.
  READ_QUEUE,
  /// The queue for checking passwords and signing tokens is full.
  PASSWORD_QUEUE,
  /// The queue of hashes, defragmentations, backups or leader transfers is full.
  MAINTENANCE;

  /// The value of the metric's label.
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// The error for the client.
  public EtcdException exception() {
    return new OverloadedException(this, RpcError.REQUEST_TOO_MANY_REQUESTS);
  }

  /// The error for a call that has waited for the maximum time.
  public EtcdException timeout() {
    return new OverloadedException(this, RpcError.TIMEOUT);
  }

  /// The error for [#SIZE_LIMIT].
  ///
  /// @param what the subject of the sentence
  /// @param limit its name in the table of limits
  /// @param size the limit, with its unit
  /// @param remedy what the client can do
  public static EtcdException exceeds(String what, String limit, String size, String remedy) {
    return new OverloadedException(
        SIZE_LIMIT,
        "etcdserver: %s exceeds the member's limit \"%s\" of %s; %s, or raise --memory-limit"
            .formatted(what, limit, size, remedy));
  }

  /// The error for a request with more than `max` fields.
  public static EtcdException tooManyFields(long max) {
    return exceeds("the request", "request_fields", max + " fields", "split it");
  }
}

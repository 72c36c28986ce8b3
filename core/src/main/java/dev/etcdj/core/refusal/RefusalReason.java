package dev.etcdj.core.refusal;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Locale;

/// The reason for which a call was refused. The constant's name is the label of a metric.
public enum RefusalReason {
  /// The memory pool is exhausted, and the call belongs to the pool's largest consumer.
  OPEN_CALLS,
  /// The memory pool has no capacity to serve the request or to queue it.
  REQUEST_MEMORY,
  /// A call needed memory for its response, and the wait queue was full or the wait timed out.
  RESPONSE_MEMORY,
  /// The request exceeds a size limit. Its error names the limit, because a retry would not help.
  SIZE_LIMIT,

  /// This reason is never used, because writes wait instead while the apply loop is behind (etcd
  /// refuses them, KV-24). Its label remains for existing dashboards.
  APPLY_BACKLOG,
  /// A write waited for the write window, which limits the writes in progress. It timed out, or it
  /// was in the longest queue when the queues were full.
  PROPOSAL_BACKLOG,
  /// The same as [#PROPOSAL_BACKLOG], for a write whose key has watchers that are behind.
  WATCH_BACKLOG,
  /// The queue of proposals for the Raft loop is full.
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
  /// @param subject what exceeds the limit, such as "the request"
  /// @param limit the limit's name in the table of limits
  /// @param size the limit's value, with its unit
  /// @param remedy what the client can do
  public static EtcdException sizeLimitExceeded(
      String subject, String limit, String size, String remedy) {
    return new OverloadedException(
        SIZE_LIMIT,
        "etcdserver: %s exceeds the member's limit \"%s\" of %s; %s, or raise --memory-limit"
            .formatted(subject, limit, size, remedy));
  }

  /// The error for a request with more than `max` fields.
  public static EtcdException tooManyFields(long max) {
    return sizeLimitExceeded("the request", "request_fields", max + " fields", "split it");
  }
}

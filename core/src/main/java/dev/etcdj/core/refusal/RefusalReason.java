package dev.etcdj.core.refusal;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Locale;

/// The reason why a call was refused. The constant's name, in lower case, is a label value of the
/// metric that counts refusals.
public enum RefusalReason {
  /// The memory for calls is exhausted, and this call belongs to the consumer that holds the most
  /// of that memory. A new call is refused, or an open call is ended.
  OPEN_CALLS,
  /// There is not enough memory to hold the request message, and the request cannot wait for
  /// memory.
  REQUEST_MEMORY,
  /// A call needed memory for its response, and the wait queue was full or the wait timed out.
  RESPONSE_MEMORY,
  /// The request exceeds a size limit. The error message names the limit, because a retry would not
  /// help.
  SIZE_LIMIT,

  /// Too many writes are in progress. There are three cases:
  ///
  /// - A write waited to be admitted, and timed out.
  /// - The queues of waiting writes were full, and the write was in the longest queue.
  /// - The `Waiters` table, where the `Proposer` keeps proposals until they are applied, was full.
  PROPOSAL_BACKLOG,
  /// A write to a key whose watchers are behind waited to be admitted. The wait timed out, or the
  /// queues of waiting writes were full. Other writes get [#PROPOSAL_BACKLOG] in these cases.
  WATCH_BACKLOG,
  /// The queue of proposals for the Raft loop is full.
  RAFT_QUEUE,
  /// Too many linearizable reads wait for a read index, or too many large reads wait for memory or
  /// for a worker thread.
  READ_QUEUE,
  /// The queue for checking passwords and signing tokens is full.
  PASSWORD_QUEUE,
  /// Too many maintenance requests, such as hashes, defragmentations, backups or leader transfers,
  /// are running or waiting.
  MAINTENANCE;

  /// The label value for this reason in the metric that counts refusals.
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// Returns a "too many requests" error with this reason.
  public EtcdException exception() {
    return new OverloadedException(this, RpcError.REQUEST_TOO_MANY_REQUESTS);
  }

  /// Returns a timeout error with this reason, for a call that has waited in a queue for too long.
  public EtcdException timeout() {
    return new OverloadedException(this, RpcError.TIMEOUT);
  }

  /// Returns the error for [#SIZE_LIMIT]. The parameters are the parts of the error message.
  ///
  /// @param subject what exceeds the limit, such as "the request"
  /// @param limit the limit's name, such as "request_fields"
  /// @param size the limit's value, with its unit
  /// @param remedy what the client can do, such as "split it"
  public static EtcdException sizeLimitExceeded(
      String subject, String limit, String size, String remedy) {
    return sizeLimitExceeded(
        "etcdserver: %s exceeds the member's limit \"%s\" of %s; %s, or raise --memory-limit"
            .formatted(subject, limit, size, remedy));
  }

  /// Returns the error for [#SIZE_LIMIT] with a complete message, which names the limit.
  public static EtcdException sizeLimitExceeded(String text) {
    return new OverloadedException(SIZE_LIMIT, text);
  }

  /// Returns the error for a request with more than `max` protobuf fields.
  public static EtcdException tooManyFields(long max) {
    return sizeLimitExceeded("the request", "request_fields", max + " fields", "split it");
  }
}

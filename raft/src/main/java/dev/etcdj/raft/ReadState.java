package dev.etcdj.raft;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.message.ReadConfirmation;

/// A read request named by `context` may be served once applied ≥ `index`.
public record ReadState(long index, Bytes context, ReadConfirmation confirmation) {
  /// A read that a quorum has confirmed.
  public ReadState(long index, Bytes context) {
    this(index, context, ReadConfirmation.QUORUM);
  }
}

package dev.etcdj.server.member.core;

import dev.etcdj.core.node.NodeListener;
import dev.etcdj.wal.WalWriter;

/// Receives the events of a [MemberCore]: those of its node, and the work of its WAL.
public interface CoreListener extends NodeListener {
  WalWriter.WalMetrics walMetrics();
}

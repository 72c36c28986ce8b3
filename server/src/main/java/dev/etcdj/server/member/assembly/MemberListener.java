package dev.etcdj.server.member.assembly;

import dev.etcdj.core.node.NodeListener;
import dev.etcdj.wal.WalWriter;

/// Receives the events of a [MemberCore]: those of its node, and the work of its WAL.
public interface MemberListener extends NodeListener {
  WalWriter.WalMetrics walMetrics();
}

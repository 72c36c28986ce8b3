package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.CommandExecutor;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;

/// Applies entries where no apply loop runs, as in a restore or a conversion, and drops their
/// results. One thread.
public final class EntryReplay {
  private final ReplicatedState state;
  private final CommandExecutor executor;

  public EntryReplay(ReplicatedState state, long appliedIndex) {
    this.state = state;
    this.executor = new CommandExecutor(state);
    executor.resume(appliedIndex);
  }

  /// @throws IOException if the entry does not decode
  public void apply(Entry entry) throws IOException {
    if (entry.type() != EntryType.NORMAL) {
      var _ = executor.beginConfChange(new RaftpbConfChangeCodec().decode(entry));
      var members = ClusterMembership.confState(state.membership().members());
      var _ = executor.finishConfChange(members, entry.index(), entry.term());
    } else if (entry.data().isEmpty()) {
      skip(entry);
    } else {
      apply(entry, EntryDecoder.command(entry.data().unsafeArray()));
    }
  }

  /// As [#apply(Entry)], for an entry whose command the caller has decoded.
  public void apply(Entry entry, Command command) throws IOException {
    var principal = EntryDecoder.header(entry.data().unsafeArray()).principal();
    var _ = executor.execute(command, principal, entry.index(), entry.term());
  }

  /// Advances the consistent index, and changes nothing else.
  public void skip(Entry entry) {
    executor.advanceConsistentIndex(entry.index(), entry.term());
  }
}

package dev.etcdj.server.cluster.lease;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.RaftHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Calls to the leader of one term, which fail soon after that term has ended. So a leader that is
/// only slow can get a long timeout, and one that hangs does not keep a call from its successor.
///
/// @param intervalNanos how often a call without a response checks the term
record TermCalls(PeerCalls calls, RaftHandle raft, long term, Timers timers, long intervalNanos)
    implements PeerCalls {
  @Override
  public void post(
      List<String> peerUrls, String path, byte[] body, long timeoutNanos, Answer answer) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Answer once =
        (status, response) -> {
          if (ended.complete(null)) {
            answer.done(status, response);
          }
        };
    Timers.Handle check =
        timers.every(
            intervalNanos,
            () -> {
              if (raft.view().term() != term) {
                once.done(0, new byte[0]);
              }
            });
    var _ = ended.thenRun(check::cancel);
    calls.post(peerUrls, path, body, timeoutNanos, once);
  }
}

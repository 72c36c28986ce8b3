package dev.etcdj.raft;

import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.tracker.ProgressState;
import java.util.Map;

/// The state of a node at one moment. `progress` is empty unless the node leads.
public record Status(
    long id,
    HardState hardState,
    SoftState softState,
    long applied,
    long lastIndex,
    ConfState confState,
    Map<Long, ProgressView> progress) {

  /// How far one member is, as the leader knows.
  public record ProgressView(
      long match, long next, String state, boolean recentActive, boolean learner) {
    /// Whether the leader sends it entries without waiting for responses.
    public boolean isReplicating() {
      return state.equals(ProgressState.REPLICATE.toString());
    }
  }
}

package dev.etcdj.raft;

import dev.etcdj.raft.message.Message;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A node's promise neither to vote nor to campaign for some time, on which a [LeaderLease] rests
/// (ADR 36). Only the clock ends it: it outlives terms and roles, and ticks do not shorten it.
final class VotePromise {
  /// The requests of further candidates are dropped, as a network may drop them.
  private static final int MAX_DEFERRED = 16;

  private final RaftConfig.Lease config;

  /// The last request of each candidate. Promises end at slightly different times, and a candidate
  /// whose request was dropped would wait for its next timeout.
  private final Map<Long, Message> deferred = new LinkedHashMap<>();

  /// Never goes back.
  private long endNanos;

  VotePromise(RaftConfig.Lease config) {
    this.config = config;
    this.endNanos = config.nanoClock().getAsLong() + config.startWaitNanos();
  }

  boolean isActive() {
    return config.nanoClock().getAsLong() - endNanos < 0;
  }

  /// Makes a new promise that begins now.
  ///
  /// @return its length in nanoseconds
  long renew() {
    long end = config.nanoClock().getAsLong() + config.promiseNanos();
    if (end - endNanos > 0) {
      endNanos = end;
    }
    // The leader is alive, so these candidates need no response.
    deferred.clear();
    return config.promiseNanos();
  }

  /// Keeps `message` for later if it asks for a vote that the promise forbids. The election of a
  /// transfer is exempt, because the leader that began it has given up its lease.
  ///
  /// @return whether the caller must not act on the message now
  boolean defers(Message message) {
    boolean asksForVote =
        message instanceof Message.PreVote
            || (message instanceof Message.Vote vote
                && !vote.context().equals(Elections.CAMPAIGN_TRANSFER));
    if (!asksForVote || !isActive()) {
      return false;
    }
    if (deferred.size() < MAX_DEFERRED) {
      deferred.put(message.from(), message);
    }
    return true;
  }

  /// Removes and returns the deferred requests if the promise has ended.
  List<Message> takeDue() {
    if (deferred.isEmpty() || isActive()) {
      return List.of();
    }
    List<Message> due = List.copyOf(deferred.values());
    deferred.clear();
    return due;
  }
}

package dev.etcdj.raft.tracker;

import dev.etcdj.raft.confchange.Configuration;
import dev.etcdj.raft.quorum.AckedIndexes;
import dev.etcdj.raft.quorum.IdSet;
import dev.etcdj.raft.quorum.JointQuorum;
import dev.etcdj.raft.quorum.Vote;
import dev.etcdj.raft.quorum.VoteResult;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A leader's [Progress] of every member, and how far a quorum of them has come. Used for one term.
public final class ProgressTracker {
  private final int maxInflightMessages;
  private final long maxInflightBytes;
  private final AckedIndexes matches = this::matchOf;
  private IdSet ids = IdSet.EMPTY;
  private JointQuorum quorum = new JointQuorum(IdSet.EMPTY, IdSet.EMPTY);
  private Progress[] progress = new Progress[0];

  public ProgressTracker(int maxInflightMessages, long maxInflightBytes) {
    this.maxInflightMessages = maxInflightMessages;
    this.maxInflightBytes = maxInflightBytes;
  }

  /// Follows the members of `configuration`. A member that stays keeps its progress. A new member
  /// starts at `nextOfNew` and counts as active, because it had no time to answer yet and a check
  /// of the quorum must not make the leader step down for that (RAFT-97).
  public void follow(Configuration configuration, long nextOfNew) {
    IdSet members = configuration.members();
    Progress[] updated = new Progress[members.size()];
    for (int i = 0; i < updated.length; i++) {
      Progress known = get(members.get(i));
      updated[i] = known == null ? created(members.get(i), nextOfNew) : known;
    }
    ids = members;
    progress = updated;
    quorum = configuration.quorum();
  }

  private Progress created(long id, long next) {
    Progress created = new Progress(id, next, new Inflights(maxInflightMessages, maxInflightBytes));
    created.recentlyActive(true);
    return created;
  }

  /// The progress of `id`, or null when it is no member.
  public @Nullable Progress get(long id) {
    int at = ids.indexOf(id);
    return at < 0 ? null : progress[at];
  }

  /// The progress of all members, ascending by id. A view that the next change invalidates.
  public List<Progress> all() {
    return Collections.unmodifiableList(Arrays.asList(progress));
  }

  /// How many members there are.
  public int size() {
    return progress.length;
  }

  /// The progress at `position`, in ascending order of ids.
  public Progress at(int position) {
    return progress[position];
  }

  /// Highest index in the durable logs of a quorum (RAFT-53).
  public long committed() {
    return quorum.committed(matches);
  }

  /// Highest position that a quorum has acknowledged in another sequence.
  public long committed(AckedIndexes acked) {
    return quorum.committed(acked);
  }

  /// Whether these two members alone are a quorum. One that is no voter does not count.
  public boolean isQuorum(long one, long other) {
    return quorum.result(voter -> voter == one || voter == other ? Vote.GRANTED : Vote.REJECTED)
        == VoteResult.WON;
  }

  /// Whether a quorum of voters was active since the last call, which starts the next period.
  /// `self` is always active.
  public boolean checkQuorumActive(long self) {
    boolean active = quorum.result(this::activity) == VoteResult.WON;
    for (Progress each : progress) {
      each.recentlyActive(each.id() == self);
    }
    return active;
  }

  /// A tick of the leader `self` has passed.
  public void tick(long self) {
    for (Progress each : progress) {
      if (each.id() != self) {
        each.tick();
      }
    }
  }

  /// How many ticks one has to look back to find answers of a quorum of voters.
  public long quorumSilentTicks() {
    return Long.MAX_VALUE - quorum.committed(this::recency);
  }

  private long recency(long voter) {
    Progress of = get(voter);
    return of == null ? 0 : Long.MAX_VALUE - of.silentTicks();
  }

  private Vote activity(long voter) {
    Progress of = get(voter);
    return of != null && of.recentlyActive() ? Vote.GRANTED : Vote.REJECTED;
  }

  private long matchOf(long voter) {
    Progress of = get(voter);
    return of == null ? 0 : of.match();
  }

  /// Stops the member unless every progress is consistent.
  public void checkInvariants() {
    for (Progress each : progress) {
      each.checkInvariants();
    }
  }
}

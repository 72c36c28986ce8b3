package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.statemachine.apply.LocalProposals;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The proposals that wait for their entry to be applied, by request ID.
///
/// The table is a lock-free ring of fixed size, which allocates nothing per proposal. IDs are
/// sequential, and the low bits of an ID select its slot. If a slow request still occupies that
/// slot, the ID is skipped.
public final class Waiters implements LocalProposals {
  private static final int MAX_PROBES = 64;

  private static final int BLOCK_SLOTS = 256;

  private final RequestIds ids;
  private final AtomicReferenceArray<@Nullable Proposal> slots;

  /// For each block of slots, an upper bound on the number of occupied slots. It lets [#forEach]
  /// skip empty blocks. A new leader's first writes wait for that scan (benchmark `failover`).
  private final AtomicIntegerArray occupied;

  private final AtomicInteger count = new AtomicInteger();
  private final int mask;
  private final ApplyTimeAverage applyTime = new ApplyTimeAverage();

  /// @param capacity a power of two
  public Waiters(RequestIds ids, int capacity) {
    if (Integer.bitCount(capacity) != 1) {
      throw new IllegalArgumentException("capacity " + capacity + " is no power of two");
    }
    this.ids = ids;
    this.slots = new AtomicReferenceArray<>(capacity);
    this.occupied = new AtomicIntegerArray(Math.ceilDiv(capacity, BLOCK_SLOTS));
    this.mask = capacity - 1;
  }

  /// Assigns an ID to `proposal` and stores it.
  ///
  /// @return false if too many proposals are waiting; the proposal is then not stored
  boolean register(Proposal proposal) {
    for (int i = 0; i < MAX_PROBES; i++) {
      long id = ids.next();
      proposal.id = id;
      occupied.incrementAndGet(block(id));
      if (slots.compareAndSet(slot(id), null, proposal)) {
        count.incrementAndGet();
        return true;
      }
      occupied.decrementAndGet(block(id));
    }
    return false;
  }

  @Override
  public @Nullable Proposal take(long id) {
    Proposal proposal = slots.get(slot(id));
    if (proposal == null || proposal.id != id || !remove(proposal)) {
      return null;
    }
    return proposal;
  }

  @Override
  public void entriesSkipped() {
    forEach(Proposal::outcomeUnknown);
  }

  @Override
  public void applied(long nanos) {
    applyTime.addSample(nanos);
  }

  long applyNanosPerEntry() {
    return applyTime.meanNanos();
  }

  /// Returns the maximum number of waiting proposals.
  int capacity() {
    return slots.length();
  }

  boolean contains(Proposal proposal) {
    return slots.get(slot(proposal.id)) == proposal;
  }

  /// Removes `proposal`. Returns false if it had already been removed.
  boolean remove(Proposal proposal) {
    boolean removed = slots.compareAndSet(slot(proposal.id), proposal, null);
    if (removed) {
      count.decrementAndGet();
      occupied.decrementAndGet(block(proposal.id));
    }
    return removed;
  }

  /// Visits all waiting proposals. It may miss those that are registered during the scan.
  void forEach(Consumer<Proposal> visitor) {
    for (int block = 0; block < occupied.length(); block++) {
      int end = occupied.get(block) == 0 ? 0 : Math.min(capacity(), (block + 1) * BLOCK_SLOTS);
      for (int slot = block * BLOCK_SLOTS; slot < end; slot++) {
        Proposal proposal = slots.get(slot);
        if (proposal != null) {
          visitor.accept(proposal);
        }
      }
    }
  }

  /// Returns the number of waiting proposals.
  public int count() {
    return count.get();
  }

  private int block(long id) {
    return slot(id) / BLOCK_SLOTS;
  }

  private int slot(long id) {
    return (int) id & mask;
  }
}

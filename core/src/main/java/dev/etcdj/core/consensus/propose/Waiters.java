package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.statemachine.apply.LocalProposals;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds the proposals that are waiting for their entries to be applied, and finds them by request
/// ID.
///
/// The table is a lock-free array of fixed size, and allocates nothing per proposal. IDs are
/// sequential, and the low bits of an ID select its slot. If an older proposal still occupies that
/// slot, the new proposal takes the next ID instead.
public final class Waiters implements LocalProposals {
  private static final int MAX_PROBES = 64;

  private static final int BLOCK_SLOTS = 256;

  private final RequestIds ids;
  private final AtomicReferenceArray<@Nullable Proposal> slots;

  /// For each block of `BLOCK_SLOTS` slots, an upper bound on the number of occupied slots.
  /// [#forEach] uses the bound to skip empty blocks. That scan must be fast, because it runs on the
  /// apply loop after a leader change and delays the first writes (benchmark `failover`).
  private final AtomicIntegerArray occupied;

  private final AtomicInteger count = new AtomicInteger();
  private final int mask;
  private final ApplyTimeAverage applyTime = new ApplyTimeAverage();

  /// @param capacity the maximum number of waiting proposals; must be a power of two
  public Waiters(RequestIds ids, int capacity) {
    if (Integer.bitCount(capacity) != 1) {
      throw new IllegalArgumentException("capacity " + capacity + " is no power of two");
    }
    this.ids = ids;
    this.slots = new AtomicReferenceArray<>(capacity);
    this.occupied = new AtomicIntegerArray(Math.ceilDiv(capacity, BLOCK_SLOTS));
    this.mask = capacity - 1;
  }

  /// Assigns a request ID to `proposal` and stores the proposal.
  ///
  /// @return false if no free slot was found in `MAX_PROBES` attempts; the proposal is then not
  ///     stored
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

  /// Visits all waiting proposals. A proposal that is registered during the scan may be missed.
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

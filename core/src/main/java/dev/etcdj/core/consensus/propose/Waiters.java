package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.statemachine.apply.LocalProposals;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Proposals that wait for their entry, by request id. A ring: ids count up, so an id's slot is
/// its lower bits, and one that is still taken by a slow request is skipped with its id. Bounded
/// by the ring; no locks, no boxes, no nodes.
public final class Waiters implements LocalProposals {
  private static final int PROBES = 64;

  private static final int BLOCK_SLOTS = 256;

  private final RequestIds ids;
  private final AtomicReferenceArray<@Nullable Proposal> slots;

  /// Per block of slots, at least as many as are taken: a visit passes over the empty blocks. A new
  /// leader's first writes wait for such a visit (bench case `failover`).
  private final AtomicIntegerArray taken;

  private final AtomicInteger count = new AtomicInteger();
  private final int mask;
  private final ApplyPace pace = new ApplyPace();

  /// @param capacity a power of two
  public Waiters(RequestIds ids, int capacity) {
    if (Integer.bitCount(capacity) != 1) {
      throw new IllegalArgumentException("capacity " + capacity + " is no power of two");
    }
    this.ids = ids;
    this.slots = new AtomicReferenceArray<>(capacity);
    this.taken = new AtomicIntegerArray(Math.ceilDiv(capacity, BLOCK_SLOTS));
    this.mask = capacity - 1;
  }

  /// Gives `proposal` an id and keeps it.
  ///
  /// @return false when too many are waiting; nothing was kept
  boolean register(Proposal proposal) {
    for (int i = 0; i < PROBES; i++) {
      long id = ids.next();
      proposal.id = id;
      taken.incrementAndGet(block(id));
      if (slots.compareAndSet(slot(id), null, proposal)) {
        count.incrementAndGet();
        return true;
      }
      taken.decrementAndGet(block(id));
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
    pace.took(nanos);
  }

  long applyNanosPerEntry() {
    return pace.meanNanos();
  }

  /// How many there is room for.
  int room() {
    return slots.length();
  }

  boolean holds(Proposal proposal) {
    return slots.get(slot(proposal.id)) == proposal;
  }

  /// Whether the caller is the one that took it out.
  boolean remove(Proposal proposal) {
    boolean removed = slots.compareAndSet(slot(proposal.id), proposal, null);
    if (removed) {
      count.decrementAndGet();
      taken.decrementAndGet(block(proposal.id));
    }
    return removed;
  }

  /// Visits all that wait. Sees what is registered meanwhile or not.
  void forEach(Consumer<Proposal> visitor) {
    for (int block = 0; block < taken.length(); block++) {
      int end = taken.get(block) == 0 ? 0 : Math.min(room(), (block + 1) * BLOCK_SLOTS);
      for (int slot = block * BLOCK_SLOTS; slot < end; slot++) {
        Proposal proposal = slots.get(slot);
        if (proposal != null) {
          visitor.accept(proposal);
        }
      }
    }
  }

  /// How many wait.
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

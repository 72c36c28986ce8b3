package dev.etcdj.server.statemachine.agent;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// A bounded queue from any number of threads to an agent, without locks: a full one refuses.
///
/// Both ends are counted without bound; an element's place is its number modulo the length of the
/// array, which is a power of two.
/// Invariant: taken ≤ given ≤ taken + length; the places from `given` to `taken` + length are null.
///
/// Thread: any offers; one at a time polls, and what one did there, the next one sees.
public final class MpscArrayQueue<E> {
  /// Far enough from each other, and from the header, to lie in different cache lines: else each
  /// poll would take the line of `GIVEN` from those who offer.
  private static final int GIVEN = 16;

  private static final int TAKEN = 32;

  /// What `TAKEN` was when those who offer last had to look. Invariant: seen ≤ taken.
  private static final int SEEN = 48;

  private final AtomicLongArray ends = new AtomicLongArray(64);
  private final AtomicReferenceArray<@Nullable E> elements;
  private final int mask;

  /// @param capacity rounded up to a power of two
  public MpscArrayQueue(int capacity) {
    int length = capacity <= 1 ? 1 : Integer.highestOneBit(capacity - 1) << 1;
    this.elements = new AtomicReferenceArray<>(length);
    this.mask = length - 1;
  }

  /// @return false when it is full
  public boolean offer(E element) {
    long given;
    do {
      given = ends.get(GIVEN);
      if (given - ends.get(SEEN) > mask) {
        long taken = ends.get(TAKEN);
        if (given - taken > mask) {
          return false;
        }
        ends.set(SEEN, taken);
      }
    } while (!ends.compareAndSet(GIVEN, given, given + 1));
    elements.set((int) given & mask, element);
    return true;
  }

  /// The first element, or null: also while whoever offers it is not done, who then has to wake the
  /// agent as always.
  public @Nullable E poll() {
    long taken = ends.getPlain(TAKEN);
    int place = (int) taken & mask;
    E element = elements.getAcquire(place);
    if (element != null) {
      elements.setPlain(place, null);
      ends.setRelease(TAKEN, taken + 1);
    }
    return element;
  }

  /// How many elements there are, or were a moment ago. Any thread.
  public int size() {
    long taken = ends.get(TAKEN);
    return (int) (ends.get(GIVEN) - taken);
  }
}

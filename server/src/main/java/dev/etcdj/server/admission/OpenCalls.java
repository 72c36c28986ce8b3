package dev.etcdj.server.admission;

import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The memory of open calls and their watchers, which cannot wait for it.
///
/// They may take all of the pool but its last eighth. From there on the largest holder pays: it is
/// refused, and it must give back what others take. The eighth lets those go on meanwhile. The
/// largest holder is the connection with the most memory in the [RequestClass] with the most, so a
/// client's flood of reads costs it neither its watchers nor its keepalives. Thread-safe.
final class OpenCalls {
  private static final int FIRST_PAYERS = 256;

  private final MemoryPool pool;
  private final AtomicLongArray classBytes = new AtomicLongArray(RequestClass.values().length);
  private final Set<Holder> holders = ConcurrentHashMap.newKeySet();

  /// The result of the last search, which a flood would otherwise repeat for each refusal. All
  /// loops read and write it.
  private volatile @Nullable Holder largest;

  OpenCalls(MemoryPool pool) {
    this.pool = pool;
  }

  /// The calls of one class on one connection. Their loop owns it.
  final class Holder {
    final RequestClass requestClass;
    final SequencedSet<Account> accounts = new LinkedHashSet<>();
    private final Executor loop;
    private final AtomicLong held = new AtomicLong();

    /// What other loops have asked it to give back.
    private final AtomicLong owed = new AtomicLong();

    Holder(RequestClass requestClass, Executor loop) {
      this.requestClass = requestClass;
      this.loop = loop;
    }

    /// Whether a call that holds `ownBytes` may take `bytes` more.
    boolean makeRoom(long bytes, long ownBytes) {
      long free = pool.freeBytes(Use.CALLS) - bytes;
      long headroom = headroomBytes();
      long ofClass = classBytes.get(requestClass.ordinal());
      // Each class has a small reserve, in which a call that is alone may take any one request.
      if (free >= headroom || ofClass + (ofClass == ownBytes ? 0 : bytes) <= headroom / 4) {
        return true;
      }
      Holder payer = largest();
      boolean sameClass = payer != null && payer.requestClass == requestClass;
      if (payer == null || (sameClass && payer.size() <= size() + 2 * bytes)) {
        return false;
      }
      largest = null;
      if (payer.owed.getAndAdd(bytes) == 0) {
        payer.loop.execute(payer::pay);
      }
      return free >= (sameClass ? headroom / 2 : 0);
    }

    void add(long bytes) {
      pool.add(Use.CALLS, bytes);
      classBytes.addAndGet(requestClass.ordinal(), bytes);
      long now = held.addAndGet(bytes);
      if (now == 0) {
        holders.remove(this);
      } else if (now == bytes) {
        holders.add(this);
      }
    }

    private long size() {
      return held.get() - owed.get();
    }

    /// The newest of its larger calls pay first.
    private void pay() {
      long left = owed.getAndSet(0);
      long mean = held.get() / Math.max(1, accounts.size());
      // Calls leave the set as they pay. A few are nearly always enough, so only those are copied.
      List<Account> newest = larger(mean).limit(FIRST_PAYERS).toList();
      left = shed(newest, left);
      if (left > 0) {
        Set<Account> asked = Set.copyOf(newest);
        var _ = shed(larger(mean).filter(account -> !asked.contains(account)).toList(), left);
      }
    }

    private Stream<Account> larger(long minBytes) {
      return accounts.reversed().stream().filter(account -> account.bytes() >= minBytes);
    }

    /// @return what is still owed
    private static long shed(List<Account> payers, long bytes) {
      long left = bytes;
      for (Account account : payers) {
        if (left > 0 && account.bytes() > 0) {
          left -= account.owner.shed(left);
        }
      }
      return left;
    }
  }

  long headroomBytes() {
    return pool.capacityBytes() / 8;
  }

  private @Nullable Holder largest() {
    Holder found = largest;
    if (found == null || found.size() <= 0) {
      for (Holder each : holders) {
        if (each.size() > 0 && (found == null || isLarger(each, found))) {
          found = each;
        }
      }
      largest = found;
    }
    return found;
  }

  private boolean isLarger(Holder a, Holder b) {
    return a.requestClass == b.requestClass
        ? a.size() > b.size()
        : classBytes.get(a.requestClass.ordinal()) > classBytes.get(b.requestClass.ordinal());
  }

  /// @param checksStalls whether every call checks that its client still reads
  void sweep(long nowNanos, boolean checksStalls) {
    largest = null;
    if (checksStalls) {
      forEach(call -> call.endIfStalled(nowNanos));
    }
  }

  void forEach(Consumer<Account.Owner> action) {
    for (Holder each : holders) {
      each.loop.execute(
          () -> List.copyOf(each.accounts).forEach(call -> action.accept(call.owner)));
    }
  }
}

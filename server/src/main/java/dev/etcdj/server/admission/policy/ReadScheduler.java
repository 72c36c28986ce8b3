package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.StoreRead;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.mvcc.ReadTooLargeException;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Flow;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Chooses the thread that reads the store for a call, and the form in which the response is built.
/// Any event loop may call it.
///
/// The store counts as *cold* if it is too large for the page cache. Each value that a read touches
/// may then come from the disk.
public final class ReadScheduler {
  private enum Place {
    /// A few keys: the event loop copies them, which costs no switch of threads.
    EVENT_LOOP,
    /// A few keys of a cold store: one of the [ColdReads] copies them.
    COLD_READS,
    /// Many keys: one of the [BigReads] writes them in place, or in pages if memory is short.
    BIG_READS
  }

  private final ReplicatedState state;
  private final Admission admission;
  private final long cachedStoreBytes;
  private final BigReads bigReads;
  private final ColdReads coldReads = new ColdReads();

  /// @param cachedStoreBytes the size above which the store is cold
  public ReadScheduler(
      ReplicatedState state, Admission admission, long cachedStoreBytes, BigReads bigReads) {
    this.state = state;
    this.admission = admission;
    this.cachedStoreBytes = cachedStoreBytes;
    this.bigReads = bigReads;
  }

  /// Responds to the call of `permit` with the result of `read`.
  void execute(UnaryAdmission<?> permit, StoreRead read) {
    UnaryCall<?> call = permit.call;
    AuthInfo principal = call.principal();
    long maxBytes = Math.min(2 * ReadSize.SMALL_BYTES, admission.sizes().readBytes());
    switch (placeOf(read)) {
      case EVENT_LOOP -> respond(permit, read, principal, copy(read, principal, maxBytes));
      case COLD_READS -> {
        call.onClose(() -> coldReads.cancel(call));
        coldReads.submit(
            call,
            permit.flow(),
            () -> copy(read, principal, maxBytes),
            copied -> respond(permit, read, principal, copied));
      }
      case BIG_READS -> submitBig(permit, read, principal);
    }
  }

  private Place placeOf(StoreRead read) {
    boolean cold = isCold();
    if (ReadSize.isSmall(state.kv(), read, cold)) {
      return Place.EVENT_LOOP;
    }
    return cold && ReadSize.isSmall(state.kv(), read, false) ? Place.COLD_READS : Place.BIG_READS;
  }

  private boolean isCold() {
    return state.backend().sizeInUseBytes() > cachedStoreBytes;
  }

  /// @return empty if the read is larger than its estimate
  private static Optional<WireMessage> copy(StoreRead read, AuthInfo principal, long maxBytes) {
    try {
      return Optional.of(read.copy(principal, maxBytes));
    } catch (ReadTooLargeException e) {
      return Optional.empty();
    }
  }

  private void respond(
      UnaryAdmission<?> permit, StoreRead read, AuthInfo principal, Optional<WireMessage> copied) {
    if (copied.isEmpty() || needsPacing(permit, copied.get())) {
      submitBig(permit, read, principal);
    } else {
      permit.replyOrReadAgain(copied.get());
    }
  }

  /// While memory is short, a list is sent at its client's pace instead of being queued whole.
  private static boolean needsPacing(UnaryAdmission<?> permit, WireMessage response) {
    int bytes = response.serializedSize();
    return bytes > BigReads.PIECE_BYTES
        && response.keyCount() > 1
        && permit.call.canPace()
        && !permit.reserveIfPlentiful(bytes);
  }

  private void submitBig(UnaryAdmission<?> permit, StoreRead read, AuthInfo principal) {
    bigReads.submit(
        permit.call,
        permit.flow(),
        send -> read.inPlace(principal, admission.sizes().readBytes(), send),
        () -> inPages(read, principal));
  }

  private PagedReplies.Reply inPages(StoreRead read, AuthInfo principal) {
    long sortBytes = Math.max(admission.sizes().readBytes(), admission.sortBytes());
    try {
      return read.inPages(principal, sortBytes);
    } catch (ReadTooLargeException e) {
      throw RefusalReason.sizeLimitExceeded(
          "the read", "read", sortBytes + " bytes", "set a limit, or read in key order");
    }
  }

  /// See `StreamPermit.readChunk`. The caller calls [#cancel] when the call ends.
  void readChunk(Call call, Flow flow, LongFunction<RangeResult> read, Consumer<RangeResult> then) {
    // The sizes of earlier chunks say nothing about the next values.
    long maxBytes = admission.sizes().readBytes() / 2;
    if (isCold()) {
      coldReads.submit(call, flow, () -> read.apply(maxBytes), then);
    } else {
      then.accept(read.apply(maxBytes));
    }
  }

  /// Drops the chunk that `call` waits for, if there is one.
  void cancel(Call call) {
    coldReads.cancel(call);
  }
}

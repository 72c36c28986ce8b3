package dev.etcdj.server.admission;

import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import org.jspecify.annotations.Nullable;

/// All that one open call holds of the pool: its heap, its response and its unread messages.
/// [#close] gives it back.
@OwnedBy("event-loop")
public final class Account {
  /// The call. Its methods run on its loop.
  @FunctionalInterface
  public interface Owner {
    /// Frees about `bytes` for another client, if necessary by ending the call.
    ///
    /// @return how much is free, or will soon be
    long shed(long bytes);

    /// Ends the call if its client has taken nothing for [Admission#STALL_NANOS].
    default void endIfStalled(long nowNanos) {}

    /// Ends the call if the member sheds its clients, and the client can resume it elsewhere.
    default void endIfMemberSheds() {}
  }

  final OpenCalls.Holder holder;
  final Owner owner;
  private final Admission admission;
  private long bytes;
  private int smallResponseBytes;
  private boolean closed;

  // Most calls need neither, so they are made at their first use.
  private MemoryQueue.@Nullable Reservation response;
  private @Nullable StreamMessages messages;

  Account(Admission admission, OpenCalls.Holder holder, Owner owner) {
    this.admission = admission;
    this.holder = holder;
    this.owner = owner;
    holder.accounts.add(this);
  }

  /// The heap that it holds.
  public long bytes() {
    return bytes;
  }

  /// Counts heap that the call needs.
  ///
  /// @return false if the pool is empty, and no larger holder can pay
  public boolean tryAdd(long more) {
    boolean granted = more == 0 || holder.makeRoom(more, bytes);
    if (granted) {
      add(more);
    }
    return granted;
  }

  /// Counts heap without which a new call cannot begin, or closes the account.
  ///
  /// @throws EtcdException `too many requests`
  public void addOrRefuse(long more) {
    if (!tryAdd(more)) {
      close();
      throw RefusalReason.OPEN_CALLS.exception();
    }
  }

  /// Whether the call may [#add] heap that it could do without.
  public boolean isPlentiful(long more) {
    return admission.pool().isPlentiful(Use.CALLS, more);
  }

  /// Counts heap that is in use already. A negative number gives it back.
  public void add(long more) {
    if (!closed && more != 0) {
      bytes += more;
      assert bytes >= 0 : "a call has given back more than it held";
      holder.add(more);
    }
  }

  /// Counts a response that need not wait, in place of what was reserved for it.
  ///
  /// @return false if it needs a [reservation][#response]
  public boolean tryAddSmallResponse(int responseBytes) {
    if (admission.isLargeResponse(responseBytes)) {
      return false;
    }
    if (closed || responseBytes <= Admission.UNCOUNTED_BYTES) {
      add(responseBytes);
    } else if (admission.pool().tryAcquire(Use.SMALL_RESPONSES, responseBytes)) {
      smallResponseBytes += responseBytes;
    } else {
      return false;
    }
    if (response != null) {
      response.release();
    }
    return true;
  }

  /// Whether the call has asked for [#response] before.
  public boolean hasResponse() {
    return response != null;
  }

  /// The memory of a large response.
  public MemoryQueue.Reservation response(Window.Write call) {
    if (response == null) {
      response = admission.responses().newReservation(call.connection(), call::flow, call);
    }
    return response;
  }

  /// The memory of a stream's messages.
  public StreamMessages messages(StreamMessages.Stream call) {
    if (messages == null) {
      messages = new StreamMessages(admission, call);
    }
    return messages;
  }

  /// The call has ended. It may be called again.
  public void close() {
    add(-bytes);
    closed = true;
    holder.accounts.remove(this);
    if (smallResponseBytes > 0) {
      admission.pool().add(Use.SMALL_RESPONSES, -smallResponseBytes);
      smallResponseBytes = 0;
    }
    if (response != null) {
      response.release();
    }
    if (messages != null) {
      messages.close();
    }
  }
}

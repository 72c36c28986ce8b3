package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// The memory that one open call holds. [#release] gives all of it back.
@OwnedBy("event-loop")
public final class Permit {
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
  private long bytes;
  private boolean released;

  Permit(OpenCalls.Holder holder, Owner owner) {
    this.holder = holder;
    this.owner = owner;
    holder.permits.add(this);
  }

  public long bytes() {
    return bytes;
  }

  /// @return false if the pool is empty, and no larger holder can pay
  public boolean tryAdd(long more) {
    boolean granted = more == 0 || holder.makeRoom(more, bytes);
    if (granted) {
      add(more);
    }
    return granted;
  }

  /// Counts memory that is in use already. A negative number gives memory back.
  public void add(long more) {
    if (!released && more != 0) {
      bytes += more;
      holder.add(more);
    }
  }

  /// The call has ended. A second call does nothing.
  public void release() {
    add(-bytes);
    released = true;
    holder.permits.remove(this);
  }
}

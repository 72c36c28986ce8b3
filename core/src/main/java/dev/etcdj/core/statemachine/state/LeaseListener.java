package dev.etcdj.core.statemachine.state;

/// Is notified of the changes that applied entries make to leases. The methods run on the apply
/// loop, before other threads can see that the entry is applied. They must not block.
public interface LeaseListener {
  /// A listener that ignores all events.
  LeaseListener NONE =
      new LeaseListener() {
        @Override
        public void granted(LeaseRecord lease) {}

        @Override
        public void checkpointed(LeaseRecord lease) {}

        @Override
        public void removed(long id) {}

        @Override
        public void replaced() {}
      };

  /// Called when a lease was granted.
  void granted(LeaseRecord lease);

  /// Called when a checkpoint has set or cleared the remaining TTL of a lease.
  void checkpointed(LeaseRecord lease);

  /// Called when a lease was revoked.
  void removed(long id);

  /// Called when all leases were reloaded from the store.
  void replaced();
}

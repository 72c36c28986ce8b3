package dev.etcdj.core.statemachine.state;

/// Is told what the log does to leases. On the apply loop, before readers can see that the entry is
/// applied; must not block.
public interface LeaseListener {
  /// Does nothing.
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

  /// A lease was made.
  void granted(LeaseRecord lease);

  /// The remaining TTL of a lease was set or reset.
  void checkpointed(LeaseRecord lease);

  /// A lease is gone.
  void removed(long id);

  /// All leases were replaced by others.
  void replaced();
}

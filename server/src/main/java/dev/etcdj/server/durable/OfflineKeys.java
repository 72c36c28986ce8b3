package dev.etcdj.server.durable;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.backend.Backend;

/// Opens the keys of a store that serves nobody.
public final class OfflineKeys {
  private static final KvStore.Options OPTIONS = new KvStore.Options(1_000, 0, () -> 0, () -> {});

  private OfflineKeys() {}

  /// @throws dev.etcdj.proto.check.StorageException when a row cannot be read
  public static KvStore open(Backend backend) {
    return KvStore.open(backend, new NoLeases(), (_, _) -> {}, OPTIONS);
  }

  /// Which keys go with a lease is found out when the member starts.
  private static final class NoLeases implements LeaseAttachments {
    @Override
    public boolean exists(long lease) {
      return false;
    }

    @Override
    public void attach(ByteString key, long lease) {}

    @Override
    public long leaseOf(ByteString key) {
      return 0;
    }
  }
}

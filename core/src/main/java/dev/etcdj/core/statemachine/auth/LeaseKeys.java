package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Looks up the keys that are attached to leases, for permission checks.
public interface LeaseKeys {
  /// Returns the lowest key of `lease` that is not below `from`, or null if there is none.
  @Nullable ByteString ceilingKey(long lease, ByteString from);

  /// Returns the IDs of all leases.
  List<Long> ids();
}

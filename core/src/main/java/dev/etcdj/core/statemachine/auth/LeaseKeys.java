package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;

/// Looks up the keys that are attached to leases, for permission checks.
public interface LeaseKeys {
  /// Returns the keys that are attached to `lease`, or an empty list if the lease does not exist.
  List<ByteString> keys(long lease);

  /// Returns the IDs of all leases.
  List<Long> ids();
}

package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;

/// The keys on leases, for permissions that speak of them.
public interface LeaseKeys {
  /// Keys on a lease; none when there is no such lease.
  List<ByteString> keys(long lease);

  /// All leases.
  List<Long> ids();
}

package dev.etcdj.server.durable.convert;

import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The checks of `etcdutl migrate`, with its messages. `--force` overrides them.
final class MigrationChecks {
  private MigrationChecks() {}

  /// Returns why etcd `target` could not use the data, or null.
  ///
  /// @param unapplied the entries that etcd would apply after its start
  static @Nullable String failure(StorageVersion target, List<Entry> unapplied) throws IOException {
    StorageVersion newest = StorageVersion.NEWEST;
    if (target.major() != newest.major()) {
      return "cannot create migration plan: changing major storage version is not supported";
    }
    if (target.isAfter(newest)) {
      return "cannot create migration plan: version \"%s\" is not supported"
          .formatted(new StorageVersion(newest.major(), newest.minor() + 1).full());
    }
    for (Entry entry : unapplied) {
      if (EtcdDirectory.isV2(entry)) {
        if (target.equals(newest)) {
          return "cannot upgrade storage, WAL contains entries of etcd 3.5 that are not applied:"
              + " start the member in its cluster first";
        }
      } else if (entry.type() == EntryType.NORMAL) {
        StorageVersion needed = neededVersion(entry);
        if (needed.isAfter(target)) {
          return ("cannot downgrade storage, WAL contains newer entries, as the target version (%s)"
                  + " is lower than the version (%s) detected from WAL logs")
              .formatted(target.full(), needed.full());
        }
      }
    }
    return null;
  }

  /// etcd stops when it applies a cluster version above its own. All other requests but the one for
  /// downgrade tests are the same from 3.5 to 3.7.
  private static StorageVersion neededVersion(Entry entry) throws IOException {
    byte[] data = entry.data().unsafeArray();
    return switch (EntryDecoder.header(data).requestField()) {
      case InternalRaftRequest.CLUSTER_VERSION_SET_FIELD_NUMBER ->
          StorageVersion.parse(InternalRaftRequest.parseFrom(data).getClusterVersionSet().getVer());
      case InternalRaftRequest.DOWNGRADE_VERSION_TEST_FIELD_NUMBER ->
          StorageVersion.parse(
              InternalRaftRequest.parseFrom(data).getDowngradeVersionTest().getVer());
      default -> StorageVersion.OLDEST;
    };
  }
}

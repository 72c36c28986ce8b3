package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.raft.log.Snapshot;

/// The applied state between two entries, with what raft has to know about it. Whoever takes it
/// closes the view.
///
/// @param metadata whose data is the v2 store that etcd 3.6 needs; the contents are in `view`
public record AppliedSnapshot(Snapshot metadata, ReadView view) {}

package dev.etcdj.server.api.concurrency;

import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantResponse;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The API as locks and elections use it, in the name of the one they serve (CONC-1). Belongs to
/// one thread: there it is called, and there futures complete and listeners are told. A future
/// fails with the [EtcdException] that the call was answered with.
public interface RecipeClient {
  CompletableFuture<TxnResponse> txn(TxnRequest request);

  CompletableFuture<DeleteRangeResponse> delete(DeleteRangeRequest request);

  CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request);

  /// Watches all of `requests` until it is closed or has ended.
  Watching watch(List<WatchCreateRequest> requests, Listener listener);

  /// Takes what a watch brings.
  interface Listener {
    void received(WatchResponse response);

    /// Nothing more comes. Not told to whoever closes the watch himself.
    void ended(EtcdException why);
  }

  /// A watch that is open.
  interface Watching {
    void close();
  }
}

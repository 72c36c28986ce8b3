package dev.etcdj.server.admission.memory;

/// The limits on what a single request may need while it is served, and on the state that the
/// pool does not count. A request beyond one is refused before it is proposed, with an error that
/// names the limit. Apply never asks, so members with different limits stay equal.
///
/// @param requestBytes the most that `--max-request-bytes` can allow
/// @param requestFields protobuf fields or JSON values in one request, each of which becomes an
///     object
/// @param readBytes heap for one read: the values of a small one, the list of the keys of a large
///     one, and sorting while the pool is empty
/// @param revisionBytes heap for applying one write while the index is full
/// @param leaseKeyBytes heap for deleting the keys of one lease, which may expire at any time
/// @param indexBytes the limit of the index. One write may also use what is free of it
/// @param metadataBytes heap for users, roles and alarms
public record SizeLimits(
    int requestBytes,
    long requestFields,
    long readBytes,
    long revisionBytes,
    long leaseKeyBytes,
    long indexBytes,
    long metadataBytes) {
  private static final long UNLIMITED = 1L << 60;

  /// The largest request that any member proposes. Members of etcd and of etcd-j refuse a peer
  /// message of more than 512 MiB, and the gateway holds twice a request's size in one array.
  static final int MAX_REQUEST_BYTES = 500 << 20;

  public static final SizeLimits NONE =
      new SizeLimits(
          MAX_REQUEST_BYTES, UNLIMITED, UNLIMITED, UNLIMITED, UNLIMITED, UNLIMITED, UNLIMITED);

  /// Returns the limit that is in effect with this value of `--max-request-bytes`.
  public int maxRequestBytes(int configured) {
    return Math.min(configured, requestBytes);
  }
}

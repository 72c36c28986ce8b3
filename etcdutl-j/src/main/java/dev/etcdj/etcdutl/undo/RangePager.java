package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads a range in pages of about 2 MiB. A request can only limit the number of keys, so the limit
/// follows the sizes seen so far, and falls when the client refuses a response as too large.
final class RangePager implements KeyCursor {
  private static final long PAGE_BYTES = 2 << 20;
  private static final long MAX_PAGE_KEYS = 4_096;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final LiveCluster cluster;
  private final long revision;
  private KeyRange rest;
  private Iterator<KeyValue> page = Collections.emptyIterator();
  private boolean hasMore = true;
  private long limit = 8;

  RangePager(LiveCluster cluster, KeyRange range, long revision) {
    this.cluster = cluster;
    this.rest = range;
    this.revision = revision;
  }

  @Override
  public @Nullable KeyValue next() throws IOException {
    while (!page.hasNext() && hasMore) {
      try {
        readPage();
      } catch (EtcdException e) {
        if (LiveCluster.is(e, RpcError.COMPACTED)) {
          throw new IOException(
              "the cluster has compacted revision %d: add --backup-url or --snapshot-file"
                  .formatted(revision),
              e);
        }
        if (!LiveCluster.isTooLarge(e)) {
          throw e;
        }
        if (limit == 1) {
          throw new IOException(e.text() + "; raise --max-recv-bytes", e);
        }
        limit = Math.max(1, limit / 8);
      }
    }
    return page.hasNext() ? page.next() : null;
  }

  private void readPage() {
    GetResponse response = cluster.get(GetRequest.of(rest).withRevision(revision).withLimit(limit));
    List<KeyValue> pairs = response.kvs();
    page = pairs.iterator();
    hasMore = response.more();
    if (hasMore) {
      rest = KeyRange.of(pairs.getLast().key().concat(ZERO), rest.end());
      long bytes = pairs.stream().mapToLong(pair -> pair.key().size() + pair.value().size()).sum();
      limit = Math.clamp(PAGE_BYTES * pairs.size() / bytes, 1, Math.min(2 * limit, MAX_PAGE_KEYS));
    }
  }
}

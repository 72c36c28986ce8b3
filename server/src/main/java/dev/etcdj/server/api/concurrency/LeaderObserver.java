package dev.etcdj.server.api.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Follows who leads and what it proclaims (CONC-45 to CONC-48): reads the leader, watches its key
/// until it is deleted, and begins again. Belongs to the thread of its client.
public final class LeaderObserver {
  /// Takes what is observed.
  public interface Listener {
    /// A newer one makes older ones worthless.
    void leader(LeaderResponse leader);

    /// The member cannot tell any more.
    void ended();
  }

  private final RecipeClient client;
  private final Contest contest;
  private final Listener listener;
  private RecipeClient.@Nullable Watching watching;
  private boolean closed;

  public LeaderObserver(RecipeClient client, ByteString name, Listener listener) {
    this.client = client;
    this.contest = Contest.of(name);
    this.listener = listener;
  }

  /// Begins to tell.
  public void start() {
    var _ =
        LeaderElections.read(client, contest)
            .whenComplete(
                (leader, failure) -> {
                  if (closed) {
                    return;
                  }
                  if (failure != null) {
                    listener.ended();
                  } else {
                    found(leader);
                  }
                });
  }

  private void found(LeaderResponse leader) {
    long next = leader.getHeader().getRevision() + 1;
    if (leader.hasKv()) {
      listener.leader(leader);
      watch(follow(leader.getKv().getKey(), next), this::changed);
    } else {
      watch(contest.puts(next), this::appeared);
    }
  }

  private static WatchCreateRequest follow(ByteString key, long fromRevision) {
    return WatchCreateRequest.newBuilder().setKey(key).setStartRevision(fromRevision).build();
  }

  private interface Step {
    void take(WatchResponse response);
  }

  private void watch(WatchCreateRequest request, Step step) {
    if (closed) {
      return;
    }
    watching =
        client.watch(
            List.of(request),
            new RecipeClient.Listener() {
              @Override
              public void received(WatchResponse response) {
                if (response.getCanceled()) {
                  // Compacted before the watch began: what is there now has to be read.
                  again();
                } else {
                  step.take(response);
                }
              }

              @Override
              public void ended(EtcdException why) {
                watching = null;
                listener.ended();
              }
            });
  }

  private void again() {
    closeWatch();
    start();
  }

  /// The first candidate after none leads.
  private void appeared(WatchResponse response) {
    if (response.getEventsCount() == 0) {
      return;
    }
    KeyValue first = response.getEvents(0).getKv();
    closeWatch();
    ResponseHeader header =
        response.getHeader().toBuilder().setRevision(first.getModRevision()).build();
    found(LeaderResponse.newBuilder().setHeader(header).setKv(first).build());
  }

  private void changed(WatchResponse response) {
    for (Event event : response.getEventsList()) {
      if (event.getType() == Event.EventType.DELETE) {
        again();
        return;
      }
      listener.leader(
          LeaderResponse.newBuilder().setHeader(response.getHeader()).setKv(event.getKv()).build());
    }
  }

  private void closeWatch() {
    RecipeClient.Watching open = watching;
    watching = null;
    if (open != null) {
      open.close();
    }
  }

  /// Nobody listens any more.
  public void close() {
    closed = true;
    closeWatch();
  }
}

package dev.etcdj.server.transport.peer;

import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.raft.message.Message;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// etcd's peer protocol over Netty, sending side: streams that peers have opened here, single
/// posts to those that have not, snapshots on their own connections. [PeerServer] is the
/// receiving side and hands new streams over to this.
public final class HttpPeerTransport implements PeerTransport, AutoCloseable {
  /// Senders that are no members but have shown the right cluster id; one more is not remembered.
  static final int MAX_REMOTES = 64;

  private static final Logger LOG = LoggerFactory.getLogger(HttpPeerTransport.class);
  private final PeerIdentity identity;
  private final PeerMetrics metrics;
  private final Dialer dialer;
  private final PeerClient client;
  private final LongSupplier nanoClock;
  private final InstantSource wallClock;

  // Set by start(), before any other thread uses the transport.
  private @Nullable PeerContext context;
  private @Nullable SnapshotSender snapshots;

  // Replaced as a whole under the lock; read without it by the raft loop. A linear search beats a
  // map of boxed ids for the handful of members a cluster has.
  private volatile RemotePeer[] peers = new RemotePeer[0];
  private boolean closed;

  /// @param dialer makes the connections
  /// @param nanoClock for durations, in step with the rest of the member's
  /// @param wallClock told to peers that probe, compared with theirs
  public HttpPeerTransport(
      PeerIdentity identity,
      PeerMetrics metrics,
      Dialer dialer,
      LongSupplier nanoClock,
      InstantSource wallClock) {
    this.identity = identity;
    this.metrics = metrics;
    this.dialer = dialer;
    this.client = new PeerClient(dialer);
    this.nanoClock = nanoClock;
    this.wallClock = wallClock;
  }

  /// Call it once, before a peer is added and before the [PeerServer] is built. The receiver of
  /// `events` sends through this transport, so it cannot be a parameter of the constructor.
  public void start(PeerEvents events) {
    ClusterMismatches mismatches = new ClusterMismatches(identity, metrics, nanoClock);
    context =
        new PeerContext(
            mismatches, identity, events, metrics, dialer, client, nanoClock, wallClock);
    snapshots = new SnapshotSender(context);
  }

  /// What the receiving side shares with the sending side.
  PeerContext context() {
    return Objects.requireNonNull(context, "the transport has not started");
  }

  /// The client for other calls to peers, on the same connections.
  public PeerClient client() {
    return client;
  }

  @Override
  public void send(List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      if (messages.get(i) instanceof Message.AppendResponse response) {
        RemotePeer peer = find(response.to());
        if (peer != null) {
          peer.noteResponse(response);
        }
      }
    }
    for (int i = 0; i < messages.size(); i++) {
      switch (messages.get(i)) {
        case Message.InstallSnapshot snapshot -> {
          RemotePeer peer = find(snapshot.to());
          if (peer != null) {
            Objects.requireNonNull(snapshots).send(peer, snapshot);
          }
        }
        case Message.Remote remote -> {
          RemotePeer peer = find(remote.to());
          if (peer != null) {
            peer.queue(remote);
          }
        }
        case Message.Local local ->
            throw new IllegalArgumentException(
                local.getClass().getSimpleName() + " never leaves a member (RAFT-24)");
      }
    }
    for (RemotePeer peer : peers) {
      peer.flush();
    }
  }

  @Override
  public synchronized void addPeer(long id, List<String> urls) {
    if (closed || id == identity.self()) {
      return;
    }
    RemotePeer peer = find(id);
    if (peer == null) {
      peer = new RemotePeer(id, urls, context());
      add(peer);
    } else {
      peer.urls().replace(urls);
    }
    if (!peer.isMember()) {
      peer.join();
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(identity.self()))
          .addKeyValue("remote-peer-id", Long.toHexString(id))
          .addKeyValue("remote-peer-urls", urls)
          .log("added remote peer");
    }
  }

  /// Remembers a sender that is no member, so that it can be answered (CLUS-113).
  synchronized void addRemote(long id, List<String> urls) {
    if (closed || id == identity.self() || find(id) != null) {
      return;
    }
    long remotes = Arrays.stream(peers).filter(peer -> !peer.isMember()).count();
    if (remotes < MAX_REMOTES) {
      add(new RemotePeer(id, urls, context()));
    }
  }

  @Override
  public synchronized void removePeer(long id) {
    List<RemotePeer> rest = new ArrayList<>();
    for (RemotePeer peer : peers) {
      if (peer.id() == id) {
        peer.stop();
        LOG.atInfo()
            .addKeyValue("local-member-id", Long.toHexString(identity.self()))
            .addKeyValue("removed-remote-peer-id", Long.toHexString(id))
            .log("removed remote peer");
      } else {
        rest.add(peer);
      }
    }
    peers = rest.toArray(RemotePeer[]::new);
  }

  @Override
  public long activeSince(long id) {
    RemotePeer peer = find(id);
    return peer == null ? 0 : peer.activeSince();
  }

  /// The longest round trip that a write has to make: to the leader, or to the nearer half of the
  /// peers. It is 0 until it is known. Any thread.
  public long roundTripNanos(long leader) {
    long[] all = Arrays.stream(peers).mapToLong(peer -> peer.roundTripNanos).sorted().toArray();
    RemotePeer leading = find(leader);
    return Math.max(
        all.length == 0 ? 0 : all[(all.length - 1) / 2],
        leading == null ? 0 : leading.roundTripNanos);
  }

  /// The peer of that id, member or remote, or null.
  @Nullable RemotePeer find(long id) {
    for (RemotePeer peer : peers) {
      if (peer.id() == id) {
        return peer;
      }
    }
    return null;
  }

  private void add(RemotePeer peer) {
    RemotePeer[] more = Arrays.copyOf(peers, peers.length + 1);
    more[peers.length] = peer;
    peers = more;
  }

  /// Stops talking to everybody. The event loops are the caller's.
  @Override
  public synchronized void close() {
    closed = true;
    for (RemotePeer peer : peers) {
      peer.stop();
    }
    peers = new RemotePeer[0];
  }
}

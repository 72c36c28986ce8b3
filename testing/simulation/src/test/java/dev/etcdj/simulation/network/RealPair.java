package dev.etcdj.simulation.network;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Versions;
import dev.etcdj.server.transport.peer.Dialer;
import dev.etcdj.server.transport.peer.HttpPeerCalls;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import dev.etcdj.server.transport.peer.PeerEvents;
import dev.etcdj.server.transport.peer.PeerIdentity;
import dev.etcdj.server.transport.peer.PeerMetrics;
import dev.etcdj.server.transport.peer.PeerServer;
import dev.etcdj.server.transport.peer.PeerTimeouts;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.FaultyLink;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Two real peer transports. Each has two URLs, and each URL is a [FaultyLink] that breaks.
final class RealPair implements PeerPair {
  static final Snapshot SNAPSHOT =
      new Snapshot(7, 1, ConfState.ofVoters(List.of(SENDER, RECEIVER)), Bytes.EMPTY);

  private static final long CLUSTER = 0xc1;
  private static final long TIMEOUT_NANOS = 5_000_000_000L;
  private static final byte[] STORE =
      "0123456789".repeat(2_000).getBytes(StandardCharsets.US_ASCII);

  private final EventLoops loops = new EventLoops("contract", 2);
  private final List<FaultyLink> relays = new ArrayList<>();
  private final Receiver observer;
  private final Side sender;
  private final Side receiver;

  /// Written by the test, and read by the thread of the transfer.
  private volatile Consumer<Boolean> snapshotReport;

  RealPair(long seed, Receiver observer) throws IOException {
    this.observer = observer;
    Random seeds = new Random(seed);
    this.sender = new Side(SENDER, seeds);
    this.receiver = new Side(RECEIVER, seeds);
    receiver.server.answer(PATH, observer::serve);
    sender.transport.addPeer(RECEIVER, receiver.urls);
  }

  @Override
  public void send(Message message) {
    sender.transport.send(List.of(message));
  }

  @Override
  public void sendSnapshot(Message.InstallSnapshot message, Consumer<Boolean> report) {
    snapshotReport = report;
    send(message);
  }

  @Override
  public PeerCalls calls() {
    return new HttpPeerCalls(sender.transport.client());
  }

  @Override
  public List<String> receiverUrls() {
    return receiver.urls;
  }

  @Override
  public void openStreams() throws InterruptedException {
    receiver.transport.addPeer(SENDER, sender.urls);
    while (receiver.transport.activeSince(SENDER) == 0) {
      pause();
    }
  }

  @Override
  public void heal() {
    relays.forEach(FaultyLink::heal);
  }

  @Override
  public void pause() throws InterruptedException {
    Thread.sleep(1);
  }

  @Override
  public void close() {
    relays.forEach(FaultyLink::close);
    for (Side side : List.of(sender, receiver)) {
      side.transport.close();
      side.server.close();
    }
    loops.close();
  }

  private final class Side implements PeerEvents {
    private final List<String> urls = new ArrayList<>();
    private final HttpPeerTransport transport;
    private final PeerServer server;

    Side(long id, Random seeds) throws IOException {
      Tls tls = new Tls(Tls.Kind.PEER, TlsConfig.NONE, InstantSource.system());
      transport =
          new HttpPeerTransport(
              new PeerIdentity(id, CLUSTER, Version.ETCD, List.of()),
              PeerMetrics.NONE,
              new Dialer(loops, tls, new PeerTimeouts(2_000, TIMEOUT_NANOS, TIMEOUT_NANOS), null),
              System::nanoTime,
              InstantSource.system());
      transport.start(this);
      server =
          new PeerServer(
              loops,
              new ConnectionLimit("peer", 1_000, ConnectionCounts.NONE),
              transport,
              new Cluster(id, CLUSTER, List.of()),
              new Fixed(Version.ETCD, null, null),
              () -> 0);
      var points = ListenPoint.of(List.of(URI.create("http://127.0.0.1:0")));
      int port = ((InetSocketAddress) server.listen(points, tls).getFirst()).getPort();
      while (urls.size() < 2) {
        relays.add(new FaultyLink(port));
        relays.getLast().breakAtRandom(seeds.nextLong());
        urls.add(relays.getLast().url());
      }
    }

    @Override
    public int received(List<Message> messages) {
      messages.forEach(observer::received);
      return messages.size();
    }

    @Override
    public void receiveSnapshot(long index, InputStream contents) throws IOException {
      if (!Arrays.equals(STORE, contents.readAllBytes())) {
        // Nobody has sent this message, so the contract fails.
        observer.received(new Message.InstallSnapshot(0, 0, 0, SNAPSHOT));
      }
    }

    @Override
    public CompletableFuture<SnapshotSource> openSnapshot() {
      return CompletableFuture.completedFuture(new Source(SNAPSHOT, STORE.length));
    }

    @Override
    public CompletableFuture<SnapshotSource> openPackedSnapshot() {
      return CompletableFuture.completedFuture(new Source(SNAPSHOT, SnapshotSource.UNKNOWN_BYTES));
    }

    @Override
    public void snapshotSent(long id, boolean failed) {
      snapshotReport.accept(failed);
    }

    @Override
    public void unreachable(long id) {}

    @Override
    public void gone(long id) {}

    @Override
    public void removedFromCluster() {}
  }

  private record Source(Snapshot metadata, long bytes) implements SnapshotSource {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      out.write(STORE);
    }

    @Override
    public void close() {}
  }

  private record Fixed(String server, String cluster, String storage) implements Versions {}

  private record Cluster(long self, long clusterId, List<Member> members) implements Membership {
    @Override
    public Member member(long id) {
      return null;
    }

    @Override
    public boolean hasRemovedAny() {
      return false;
    }

    @Override
    public String clusterVersion() {
      return null;
    }

    @Override
    public boolean isRemoved(long id) {
      return false;
    }
  }
}

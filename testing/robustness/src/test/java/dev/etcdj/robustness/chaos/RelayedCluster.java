package dev.etcdj.robustness.chaos;

import dev.etcdj.robustness.ProcessCluster;
import dev.etcdj.testkit.FaultyLink;
import dev.etcdj.testkit.MemberProcess;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Three members with relays between them, and between them and their clients. What a test asks of
/// [#members] goes past the relays.
final class RelayedCluster implements AutoCloseable {
  private static final int SIZE = 3;
  private static final int NONE = -1;

  private final List<FaultyLink> peers = new ArrayList<>();
  private final List<FaultyLink> clients = new ArrayList<>();
  private final ProcessCluster members;
  private final SocketTable sockets = new SocketTable();

  /// The member that dialed each connection. It is looked up at once, while its socket exists.
  private final Map<Socket, Integer> dialers = new ConcurrentHashMap<>();

  /// The threads of the links read it.
  private volatile int isolated = NONE;

  /// The threads of the links set it.
  private volatile boolean heldDialedConnection;

  /// @param program what runs a member, given its flags
  RelayedCluster(Path folder, List<String> program) throws Exception {
    members = new ProcessCluster(folder, SIZE, program, this::newPeerLink);
    for (int i = 0; i < SIZE; i++) {
      clients.add(new FaultyLink(members.clientPort(i)));
    }
  }

  private int newPeerLink(int port) {
    int member = peers.size();
    FaultyLink link = new FaultyLink(port);
    link.cut(
        direction -> {
          int dialer =
              dialers.computeIfAbsent(direction.client(), from -> memberAt(from.getPort()));
          int victim = isolated;
          if (victim != NONE && victim == dialer) {
            heldDialedConnection = true;
            return true;
          }
          return victim == member;
        });
    peers.add(link);
    return link.port();
  }

  ProcessCluster members() {
    return members;
  }

  /// Where the client library finds the members.
  List<String> endpoints() {
    return clients.stream().map(relay -> "127.0.0.1:" + relay.port()).toList();
  }

  /// Cuts `member` off from the others; its clients still reach it.
  void isolate(int member) {
    heldDialedConnection = false;
    isolated = member;
  }

  /// Whether the last isolation has held back a connection that its member dialed.
  boolean heldDialedConnection() {
    return heldDialedConnection;
  }

  /// Cuts `member` off from its clients; the others still reach it.
  void cutClients(int member) {
    clients.get(member).cut(_ -> true);
  }

  /// Whether clients of `member` wait for it because they are cut off.
  boolean clientsWait(int member) {
    return clients.get(member).holdsBack();
  }

  /// Ends all cuts.
  void heal() {
    isolated = NONE;
    clients.forEach(FaultyLink::heal);
  }

  /// The member whose process has a connection from `port`, or [#NONE]. Nothing that is sent
  /// would tell: some of what members ask each other does not name who asks.
  private int memberAt(int port) {
    try {
      String socket = "socket:[" + sockets.inode(port) + "]";
      for (int i = 0; i < SIZE; i++) {
        MemberProcess member = members.member(i);
        if (member.running() && holds(member.pid(), socket)) {
          return i;
        }
      }
    } catch (IOException ended) {
      // The process is gone, and its connection with it.
    }
    return NONE;
  }

  private static boolean holds(long pid, String socket) throws IOException {
    try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return files.anyMatch(file -> leadsTo(file, socket));
    }
  }

  private static boolean leadsTo(Path file, String socket) {
    try {
      return Files.readSymbolicLink(file).toString().equals(socket);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @Override
  public void close() throws Exception {
    members.close();
    peers.forEach(FaultyLink::close);
    clients.forEach(FaultyLink::close);
  }
}

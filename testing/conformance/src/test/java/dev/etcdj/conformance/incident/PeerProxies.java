package dev.etcdj.conformance.incident;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/// Carries the connections between members, and delays or cuts them by sender and receiver.
final class PeerProxies implements AutoCloseable {
  /// The delay that closes a connection.
  static final int CUT = -1;

  private static final int CHUNK_BYTES = 16 << 10;

  /// Decides about each chunk of bytes. A request that does not name its member has an empty URL.
  interface Fault {
    int delayMillis(String senderUrl, String receiverUrl);
  }

  private static final Pattern DIALER = Pattern.compile("(?i)X-PeerURLs: *(\\S+)");

  private final List<ServerSocket> listeners = new ArrayList<>();

  /// The threads of the connections read it.
  volatile Fault fault = (_, _) -> 0;

  /// Makes the member advertise a proxy.
  void add(IncidentMember member) throws IOException {
    ServerSocket listener =
        new ServerSocket(FreePorts.next(), 50, InetAddress.getLoopbackAddress());
    listeners.add(listener);
    String url = IncidentMember.url(listener.getLocalPort());
    member.set("initial-advertise-peer-urls", url);
    untilClosed(
        () -> {
          while (true) {
            Socket accepted = listener.accept();
            untilClosed(() -> serve(accepted, member.peerPort, url));
          }
        });
  }

  void heal() {
    fault = (_, _) -> 0;
  }

  private void serve(Socket accepted, int port, String url) throws Exception {
    try (accepted;
        Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
      byte[] head = read(accepted);
      String dialer =
          DIALER
              .matcher(new String(head, UTF_8))
              .results()
              .map(one -> one.group(1))
              .findAny()
              .orElse("");
      untilClosed(() -> copy(read(target), target, accepted, url, dialer));
      copy(head, accepted, target, dialer, url);
    }
  }

  private void copy(byte[] first, Socket from, Socket to, String sender, String receiver)
      throws Exception {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (byte[] chunk = first; chunk.length > 0; chunk = read(from)) {
        for (int waited = 0; waited < fault.delayMillis(sender, receiver); waited += 50) {
          Thread.sleep(50);
        }
        if (fault.delayMillis(sender, receiver) == CUT) {
          return;
        }
        to.getOutputStream().write(chunk);
      }
    }
  }

  private static byte[] read(Socket socket) throws IOException {
    byte[] buffer = new byte[CHUNK_BYTES];
    return Arrays.copyOf(buffer, Math.max(0, socket.getInputStream().read(buffer)));
  }

  private static void untilClosed(IncidentFixture.Action work) {
    Thread.startVirtualThread(
        () -> {
          try {
            work.run();
          } catch (Exception closed) {
            // The members connect again.
          }
        });
  }

  @Override
  public void close() throws IOException {
    fault = (_, _) -> CUT;
    for (ServerSocket listener : listeners) {
      listener.close();
    }
  }
}

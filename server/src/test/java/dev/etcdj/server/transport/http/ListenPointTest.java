package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// How URLs become addresses.
class ListenPointTest {
  private @TempDir Path folder;

  private static List<ListenPoint> of(String... urls) throws IOException {
    return ListenPoint.of(Arrays.stream(urls).map(URI::create).toList());
  }

  @Test
  void urlsOfOneAddressAreOnePoint() throws IOException {
    List<ListenPoint> points =
        of("http://127.0.0.1:2379", "https://[::1]:2379", "https://127.0.0.1:2379");
    assertEquals(
        List.of("127.0.0.1:2379", "[::1]:2379"), points.stream().map(ListenPoint::name).toList());
    assertTrue(points.getFirst().takesPlain() && points.getFirst().takesTls());
    assertTrue(!points.getLast().takesPlain() && points.getLast().takesTls());
  }

  @Test
  void anyFreePortIsAnotherEachTime() throws IOException {
    assertEquals(2, of("http://127.0.0.1:0", "https://127.0.0.1:0").size());
  }

  @Test
  void aSocketFileIsReplacedUnlessSomebodyListensThere() throws IOException {
    Path file = folder.resolve("s");
    ListenPoint point = of("unix://" + file).getFirst();
    point.requireFree();
    try (ServerSocketChannel living = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      living.bind(UnixDomainSocketAddress.of(file));
      assertThrows(IOException.class, point::requireFree);
      assertTrue(Files.exists(file));
    }
    point.requireFree();
    assertTrue(Files.notExists(file));
    Files.writeString(file, "not a socket");
    assertThrows(IOException.class, point::requireFree);
    assertTrue(Files.exists(file));
  }

  @Test
  void aPortIsSharedByThoseWhoBothAskForIt() throws IOException {
    EventLoops loops = new EventLoops("test", 1);
    ConnectionLimit limit = new ConnectionLimit("test", 10, ConnectionCounts.NONE);
    try (Listener first = Listener.open(loops, sharedPoint("http://127.0.0.1:0"), limit, _ -> {})) {
      String url = "http://127.0.0.1:" + ((InetSocketAddress) first.address()).getPort();
      assertThrows(IOException.class, () -> of(url).getFirst().requireFree());
      ListenPoint same = sharedPoint(url);
      same.requireFree();
      Listener.open(loops, same, limit, _ -> {}).close();
    } finally {
      loops.close();
    }
  }

  private static ListenPoint sharedPoint(String url) throws IOException {
    return ListenPoint.of(List.of(URI.create(url)), true).getFirst();
  }
}

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Makes the calls of the hiccup check with the Java client. The harness decides when, and times
/// them.
///
/// A line of input is `ID CLIENT KIND ARGUMENT`. Its responses are any number of `ID progress`, and
/// then `ID ok` or `ID` with an error. The program's argument is a call's timeout in milliseconds.
final class Clients {
  private final Map<String, Client> clients = new ConcurrentHashMap<>();
  private final Map<String, LeaseSession> sessions = new ConcurrentHashMap<>();
  private final Duration timeout;

  private Clients(Duration timeout) {
    this.timeout = timeout;
  }

  public static void main(String[] arguments) {
    Clients clients = new Clients(Duration.ofMillis(Long.parseLong(arguments[0])));
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = line.split(" ");
      Thread.startVirtualThread(() -> clients.respond(words[0], words[1], words[2], words[3]));
    }
  }

  private void respond(String id, String name, String kind, String argument) {
    String outcome = "ok";
    try {
      run(name, kind, argument, () -> IO.println(id + " progress"));
    } catch (Exception e) {
      outcome = e.toString().replace('\n', ' ');
    }
    IO.println(id + " " + outcome);
  }

  private void run(String name, String kind, String argument, Runnable progress) throws Exception {
    if (kind.equals("open")) {
      clients.put(name, Client.open(ClientConfig.to(argument).withCallTimeout(timeout)));
      return;
    }
    Client client = clients.get(name);
    BlockingClient etcd = client.blocking();
    ByteString key = ByteString.copyFromUtf8(argument);
    switch (kind) {
      case "put" -> etcd.kv().put(key, ByteString.EMPTY);
      case "get" -> etcd.kv().get(key);
      case "serializable-get" ->
          etcd.kv().get(GetRequest.of(KeyRange.single(key)).withSerializable(true));
      case "grant" -> etcd.lease().grant(Long.parseLong(argument));
      case "renew" -> etcd.lease().keepAliveOnce(Long.parseLong(argument));
      case "lock" -> {
        BlockingMutex mutex = etcd.mutex(sessions.get(name), argument);
        mutex.lock();
        mutex.unlock();
      }
      case "session" -> {
        LeaseSession session = etcd.session(Long.parseLong(argument));
        sessions.put(name, session);
        progress.run();
        throw new IllegalStateException("the session has ended: " + session.ended().get());
      }
      case "busy-watch" -> watch(client, key, true, progress);
      case "quiet-watch" -> watch(client, key, false, progress);
      case "close" -> {
        sessions.remove(name);
        clients.remove(name).close();
      }
      default -> throw new IllegalArgumentException("unknown kind " + kind);
    }
  }

  private static void watch(Client client, ByteString key, boolean requireLeader, Runnable progress)
      throws InterruptedException {
    WatchRequest request = WatchRequest.of(KeyRange.single(key));
    try (Watcher watcher =
        client.watch().with(new CallSettings(null, requireLeader)).start(request)) {
      WatchResponse response = watcher.take();
      for (; !response.last(); response = watcher.take()) {
        if (response instanceof WatchResponse.Events) {
          progress.run();
        }
      }
      throw new IllegalStateException("the watch has ended: " + response);
    }
  }
}

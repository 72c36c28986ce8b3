package dev.etcdj.junit.faults;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// One embedded member with a continuous backup, which can be restored once on the same port.
final class RestoredMember implements AutoCloseable {
  /// How a client can tell the restored cluster from the old one.
  enum Kind {
    REVISION_RAISED,
    REVISION_GOES_BACK,
    OTHER_CLUSTER_ID
  }

  private final int port = FreePorts.next();
  private final int peerPort = FreePorts.next();
  private final Path folder;
  private final Backup backup;
  private EtcdServer server;

  RestoredMember(Path folder) throws Exception {
    this.folder = folder;
    Path objects = folder.resolve("backup");
    backup = new Backup(new DirectoryStore(objects), null);
    server =
        EtcdServer.start(
            config("old", "old").backup(all -> all.url(objects.toUri().toString())).build());
    server.ready().get();
    while (backup.newest().isEmpty()) {
      Thread.sleep(20);
    }
  }

  private ServerConfig.Builder config(String dataDir, String token) {
    var peerUrls = List.of(URI.create("http://127.0.0.1:" + peerPort));
    var clientUrls = List.of(URI.create(endpoint()));
    return ServerConfig.builder()
        .storage(all -> all.dataDir(folder.resolve(dataDir)))
        .identity(all -> all.name("m").advertisePeerUrls(peerUrls).advertiseClientUrls(clientUrls))
        .peers(all -> all.urls(peerUrls))
        .clients(all -> all.urls(clientUrls))
        .cluster(
            all -> all.initialMembers(new LinkedHashMap<>(Map.of("m", peerUrls))).token(token));
  }

  int port() {
    return port;
  }

  String endpoint() {
    return "http://127.0.0.1:" + port;
  }

  void restore(long revision, Kind kind) throws Exception {
    server.close();
    ServerConfig config = config("new", kind == Kind.OTHER_CLUSTER_ID ? "new" : "old").build();
    new BackupRestore(backup, new RestoreTarget(RestoreTarget.Unit.REVISION, revision, 0))
        .intoDataDir(config, _ -> kind == Kind.REVISION_RAISED ? 1_000_000 : 0);
    server = EtcdServer.start(config);
    server.ready().get();
  }

  @Override
  public void close() {
    server.close();
    backup.close();
  }
}

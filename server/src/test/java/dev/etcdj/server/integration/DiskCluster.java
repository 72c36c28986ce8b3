package dev.etcdj.server.integration;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Members of one cluster that keep their data in folders, run by the real clock, and can be
/// stopped and started again with other settings.
final class DiskCluster implements AutoCloseable {
  final int size;
  private final Path folder;
  private final SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
  private final Map<Integer, EtcdServer> running = new TreeMap<>();

  DiskCluster(Path folder, int size) throws IOException {
    this.folder = folder;
    this.size = size;
    for (int i = 0; i < size; i++) {
      peers.put("m" + i, List.of(URI.create("http://127.0.0.1:" + FreePorts.next())));
    }
  }

  Path dataDir(int member) {
    return folder.resolve("m" + member);
  }

  URI peerUrl(int member) {
    return config(member).getFirst();
  }

  private List<URI> config(int member) {
    return List.copyOf(peers.get("m" + member));
  }

  private ServerConfig config(int member, Consumer<ServerConfig.Builder> settings)
      throws ConfigException {
    URI any = URI.create("http://127.0.0.1:0");
    List<URI> own = config(member);
    ServerConfig.Builder config =
        ServerConfig.builder()
            .identity(
                identity ->
                    identity
                        .name("m" + member)
                        .advertiseClientUrls(List.of(any))
                        .advertisePeerUrls(own))
            .cluster(cluster -> cluster.initialMembers(peers))
            .storage(storage -> storage.dataDir(dataDir(member)))
            .clients(clients -> clients.urls(List.of(any)))
            .peers(listen -> listen.urls(own));
    settings.accept(config);
    return config.build();
  }

  /// Starts all members and waits until they serve.
  void start(Consumer<ServerConfig.Builder> settings) throws Exception {
    for (int i = 0; i < size; i++) {
      begin(i, settings);
    }
    awaitReady();
  }

  /// Starts one member without waiting for it.
  void begin(int member, Consumer<ServerConfig.Builder> settings) throws Exception {
    running.put(member, EtcdServer.start(config(member, settings)));
  }

  /// Ends one member.
  void end(int member) {
    EtcdServer ending = running.remove(member);
    ending.close();
  }

  void awaitReady() throws Exception {
    for (EtcdServer server : running.values()) {
      server.ready().get(20, TimeUnit.SECONDS);
    }
  }

  EtcdServer server(int member) {
    return running.get(member);
  }

  /// To be shut down by who asked for it.
  ManagedChannel channel(int member) {
    return NettyChannelBuilder.forAddress(server(member).clientAddresses().getFirst())
        .usePlaintext()
        .build();
  }

  /// The revision of the put.
  static long put(ManagedChannel channel, String key) {
    ByteString text = ByteString.copyFromUtf8(key);
    return KVGrpc.newBlockingStub(channel)
        .put(PutRequest.newBuilder().setKey(text).setValue(text).build())
        .getHeader()
        .getRevision();
  }

  /// Ends all members.
  @Override
  public void close() {
    running.values().forEach(EtcdServer::close);
    running.clear();
  }
}

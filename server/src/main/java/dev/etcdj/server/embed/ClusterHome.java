package dev.etcdj.server.embed;

import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.MemoryDisk;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryImport;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What the members of a cluster need and keep whether they run or not: ports, folders, data in
/// memory and settings. Members are numbered from 0.
final class ClusterHome implements AutoCloseable {
  private static final AtomicLong LOCAL_NAMES = new AtomicLong();

  private final MovableClock clock;
  private final boolean sockets;
  private final int voters;
  private final List<ReservedPort> ports = new ArrayList<>();
  private final List<URI> clientUrls = new ArrayList<>();
  private final List<URI> peerUrls = new ArrayList<>();
  private final List<ServerConfig.Builder> builders = new ArrayList<>();
  private final List<ServerConfig> configs = new ArrayList<>();
  private final List<StorageOpener> storages = new ArrayList<>();
  private final List<MemoryDisk> disks = new ArrayList<>();

  private ClusterHome(MovableClock clock, boolean sockets, int voters) {
    this.voters = voters;
    this.sockets = sockets;
    this.clock = clock;
  }

  /// @param sockets false: addresses inside this JVM in place of ports
  /// @param clientPort of the first member; 0: any ports
  /// @param dataDir null: data is kept in memory, unless `settings` names a folder
  /// @throws StartException when a port is taken, or a setting refused
  static ClusterHome of(
      int voters,
      int replicas,
      boolean sockets,
      int clientPort,
      @Nullable Path dataDir,
      MovableClock clock,
      Consumer<ServerConfig.Builder> settings)
      throws StartException {
    ClusterHome home = new ClusterHome(clock, sockets, voters);
    int size = voters + replicas;
    try {
      for (int i = 0; i < size; i++) {
        home.clientUrls.add(home.reserve(clientPort == 0 ? 0 : clientPort + i));
        home.peerUrls.add(home.reserve(0));
      }
      for (int i = 0; i < size; i++) {
        home.addMember(size == 1 || dataDir == null ? dataDir : dataDir.resolve(name(i)), settings);
      }
      home.separateSharedFolder();
      return home;
    } catch (IOException | ConfigException e) {
      home.close();
      throw new StartException(String.valueOf(e.getMessage()), e);
    } catch (StartException | RuntimeException e) {
      home.close();
      throw e;
    }
  }

  private URI reserve(int port) throws IOException {
    if (!sockets) {
      return URI.create("local://etcd-j-" + LOCAL_NAMES.incrementAndGet());
    }
    ports.add(ReservedPort.of(port));
    return ports.getLast().url();
  }

  /// The settings have the last word on the folder, so they decide whether the data is on disk.
  private void addMember(@Nullable Path folder, Consumer<ServerConfig.Builder> settings)
      throws StartException, ConfigException {
    MemoryDisk memory = null;
    if (folder == null) {
      memory = MemoryDisk.create();
      disks.add(memory);
      folder = memory.folder();
    }
    ServerConfig.Builder builder = defaults(configs.size(), folder);
    settings.accept(builder);
    ServerConfig config = builder.build();
    builders.add(builder);
    configs.add(config);
    if (memory == null || !config.storage().dataDir().equals(folder)) {
      storages.add(DirectoryImport::open);
    } else if (config.storage().walDir() == null) {
      storages.add(memory::open);
    } else {
      throw new StartException(
          "a member without a dataDir keeps its WAL in memory: set dataDir too, or no walDir");
    }
  }

  /// Settings that name one folder for all members give each a folder of its own in it.
  private void separateSharedFolder() throws ConfigException {
    List<Path> folders = configs.stream().map(one -> one.storage().dataDir()).distinct().toList();
    if (size() > 1 && folders.size() == 1) {
      for (int i = 0; i < size(); i++) {
        Path own = folders.getFirst().resolve(name(i));
        configs.set(i, builders.get(i).storage(storage -> storage.dataDir(own)).build());
      }
    }
  }

  private ServerConfig.Builder defaults(int member, Path folder) {
    SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
    for (int i = 0; i < Math.max(voters, member + 1); i++) {
      peers.put(name(i), List.of(peerUrls.get(i)));
    }
    List<URI> client = List.of(clientUrls.get(member));
    List<URI> peer = List.of(peerUrls.get(member));
    ServerConfig.Builder config =
        ServerConfig.builder()
            .identity(
                identity ->
                    identity.name(name(member)).advertiseClientUrls(client).advertisePeerUrls(peer))
            .cluster(cluster -> cluster.initialMembers(peers))
            .storage(storage -> storage.dataDir(folder))
            .clients(clients -> clients.urls(client).sharedPorts(sockets))
            .peers(listen -> listen.urls(peer).sharedPorts(sockets));
    if (member >= voters) {
      config.cluster(
          cluster ->
              cluster.replica(true).state(ClusterConfig.State.EXISTING).maxLearners(peers.size()));
    }
    return config;
  }

  private static String name(int member) {
    return "m" + member;
  }

  /// The members from this number on are replicas.
  int voters() {
    return voters;
  }

  List<String> peerUrls(int member) {
    return Urls.texts(List.of(peerUrls.get(member)));
  }

  int size() {
    return configs.size();
  }

  /// Starts a member on what it has kept.
  ///
  /// @param whenClosed runs when it has ended
  EtcdServer start(int member, Runnable whenClosed) throws StartException {
    ServerConfig config = configs.get(member);
    RunningMember started = RunningMember.start(config, clock, storages.get(member));
    clock.follow(started);
    return new EtcdServer(
        config,
        started,
        () -> {
          clock.forget(started);
          whenClosed.run();
        });
  }

  /// Client URLs of all members.
  List<String> endpoints() {
    return Urls.texts(clientUrls);
  }

  /// Forgets everything but the folder that was asked for. No member runs any more.
  @Override
  public void close() {
    ports.forEach(ReservedPort::close);
    disks.forEach(MemoryDisk::close);
  }
}

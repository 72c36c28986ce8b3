package dev.etcdj.server.config;

import java.util.function.Consumer;

/// All settings of a member, validated, in groups. URLs are as given, parsed and re-printed
/// (CLUS-6). The names of flags in messages are etcd's, also where no flag was used.
///
/// ```java
/// ServerConfig config =
///     ServerConfig.builder()
///         .identity(identity -> identity.name("m1"))
///         .storage(storage -> storage.dataDir(Path.of("/var/lib/m1")))
///         .timing(timing -> timing.electionMillis(2_000))
///         .build();
/// ```
///
/// @param clients the ports of clients
/// @param peers the ports of other members
public record ServerConfig(
    IdentityConfig identity,
    ClusterConfig cluster,
    TimingConfig timing,
    StorageConfig storage,
    CompactionConfig compaction,
    CorruptionConfig corruption,
    ListenConfig clients,
    ListenConfig peers,
    GrpcConfig grpc,
    HttpConfig http,
    AuthConfig auth,
    FeaturesConfig features,
    LimitsConfig limits,
    TracingConfig tracing,
    LogConfig logs,
    BackupConfig backup) {

  /// Settings with etcd's defaults, to be changed group by group.
  public static Builder builder() {
    return new Builder();
  }

  /// The same settings with another [#cluster], which is not checked against the others.
  public ServerConfig withCluster(ClusterConfig other) {
    return new ServerConfig(
        identity,
        other,
        timing,
        storage,
        compaction,
        corruption,
        clients,
        peers,
        grpc,
        http,
        auth,
        features,
        limits,
        tracing,
        logs,
        backup);
  }

  /// Collects settings; what contradicts itself or cannot be used is refused by [#build].
  public static final class Builder {
    private final IdentityConfig.Builder identity = new IdentityConfig.Builder();
    private final ClusterConfig.Builder cluster = new ClusterConfig.Builder();
    private final TimingConfig.Builder timing = new TimingConfig.Builder();
    private final StorageConfig.Builder storage = new StorageConfig.Builder();
    private final CompactionConfig.Builder compaction = new CompactionConfig.Builder();
    private final CorruptionConfig.Builder corruption = new CorruptionConfig.Builder();
    private final ListenConfig.Builder clients = new ListenConfig.Builder("http://localhost:2379");
    private final ListenConfig.Builder peers = new ListenConfig.Builder("http://localhost:2380");
    private final GrpcConfig.Builder grpc = new GrpcConfig.Builder();
    private final HttpConfig.Builder http = new HttpConfig.Builder();
    private final AuthConfig.Builder auth = new AuthConfig.Builder();
    private final FeaturesConfig.Builder features = new FeaturesConfig.Builder();
    private final LimitsConfig.Builder limits = new LimitsConfig.Builder();
    private final TracingConfig.Builder tracing = new TracingConfig.Builder();
    private final LogConfig.Builder logs = new LogConfig.Builder();
    private final BackupConfig.Builder backup = new BackupConfig.Builder();

    private Builder() {}

    public Builder identity(Consumer<IdentityConfig.Builder> settings) {
      settings.accept(identity);
      return this;
    }

    public Builder cluster(Consumer<ClusterConfig.Builder> settings) {
      settings.accept(cluster);
      return this;
    }

    public Builder timing(Consumer<TimingConfig.Builder> settings) {
      settings.accept(timing);
      return this;
    }

    public Builder storage(Consumer<StorageConfig.Builder> settings) {
      settings.accept(storage);
      return this;
    }

    public Builder compaction(Consumer<CompactionConfig.Builder> settings) {
      settings.accept(compaction);
      return this;
    }

    public Builder corruption(Consumer<CorruptionConfig.Builder> settings) {
      settings.accept(corruption);
      return this;
    }

    public Builder clients(Consumer<ListenConfig.Builder> settings) {
      settings.accept(clients);
      return this;
    }

    public Builder peers(Consumer<ListenConfig.Builder> settings) {
      settings.accept(peers);
      return this;
    }

    public Builder grpc(Consumer<GrpcConfig.Builder> settings) {
      settings.accept(grpc);
      return this;
    }

    public Builder http(Consumer<HttpConfig.Builder> settings) {
      settings.accept(http);
      return this;
    }

    public Builder auth(Consumer<AuthConfig.Builder> settings) {
      settings.accept(auth);
      return this;
    }

    public Builder features(Consumer<FeaturesConfig.Builder> settings) {
      settings.accept(features);
      return this;
    }

    public Builder limits(Consumer<LimitsConfig.Builder> settings) {
      settings.accept(limits);
      return this;
    }

    public Builder tracing(Consumer<TracingConfig.Builder> settings) {
      settings.accept(tracing);
      return this;
    }

    public Builder logs(Consumer<LogConfig.Builder> settings) {
      settings.accept(logs);
      return this;
    }

    public Builder backup(Consumer<BackupConfig.Builder> settings) {
      settings.accept(backup);
      return this;
    }

    /// The settings of the log alone, for what is to be logged about the others.
    ///
    /// @throws ConfigException as [#build]
    public LogConfig buildLogs() throws ConfigException {
      return logs.build();
    }

    /// Each group checks itself; what concerns several is checked here. The order decides which of
    /// several faults is told, and is etcd's.
    ///
    /// @throws ConfigException with one line that says what is wrong, in etcd's words
    public ServerConfig build() throws ConfigException {
      LogConfig log = logs.build();
      ListenConfig peerPorts = peers.build();
      ListenConfig clientPorts = clients.build();
      HttpConfig web = http.build();
      cluster.requireOneSource();
      TimingConfig times = timing.build();
      ConfigException.require(
          !clients.isSet() || identity.advertisesClientUrls(),
          () -> "--advertise-client-urls is required when --listen-client-urls is set explicitly");
      compaction.requireMode();
      TracingConfig traces = tracing.build();
      FeaturesConfig gates = features.build();
      CorruptionConfig checks = corruption.build(gates);
      LimitsConfig bounds = limits.build();
      clientPorts.tls().requireVersions();
      IdentityConfig self = identity.build();
      StorageConfig files = storage.build(self);
      ServerConfig all =
          new ServerConfig(
              self,
              cluster.build(self),
              times,
              files,
              compaction.build(),
              checks,
              clientPorts,
              peerPorts,
              grpc.build(),
              web,
              auth.build(),
              gates,
              bounds,
              traces,
              log,
              backup.build());
      all.cluster().autoJoin().requireConsistent(all);
      return all;
    }
  }
}

package dev.etcdj.server.cluster.join;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.RegistryConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.membership.discovery.RegistryDiscovery;
import dev.etcdj.server.membership.discovery.SrvDiscovery;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Collectors;

/// Finds the initial members in the source that the settings name: a registry, DNS or
/// `--initial-cluster`.
public final class ClusterDiscovery {
  private ClusterDiscovery() {}

  /// Blocks on the network, and registers this member if the source is a registry.
  ///
  /// @throws StartException if the source fails, or contradicts the settings
  public static InitialCluster find(ServerConfig config) throws StartException {
    ClusterConfig cluster = config.cluster();
    if (cluster.fault() == null && cluster.registry() != null) {
      return InitialCluster.of(config, registered(config, cluster.registry()));
    }
    if (cluster.fault() != null || cluster.srv() == null) {
      return InitialCluster.of(config);
    }
    try {
      return InitialCluster.of(config, SrvDiscovery.find(cluster.srv(), config.identity()));
    } catch (IOException e) {
      throw new StartException("error setting up initial cluster: " + e.getMessage(), e);
    }
  }

  private static SequencedMap<String, List<URI>> registered(
      ServerConfig config, RegistryConfig registry) throws StartException {
    List<String> urls = Urls.texts(config.identity().peerUrls());
    String self = MemberIds.hex(MemberIds.member(urls, registry.token()));
    String own =
        urls.stream()
            .map(url -> config.identity().name() + "=" + url)
            .collect(Collectors.joining(","));
    try {
      return ClusterConfig.parse(RegistryDiscovery.join(registry, self, own));
    } catch (IOException | IllegalArgumentException e) {
      throw new StartException(
          "failed to join discovery cluster (%s)".formatted(e.getMessage()), e);
    }
  }
}

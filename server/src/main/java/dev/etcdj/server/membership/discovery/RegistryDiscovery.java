package dev.etcdj.server.membership.discovery;

import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.server.config.RegistryConfig;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The members of a new cluster enter themselves into a registry, and wait there until all have
/// come (CLUS-35..37).
public final class RegistryDiscovery {
  private static final Logger LOG = LoggerFactory.getLogger(RegistryDiscovery.class);
  private static final String ROOT = "/_etcd/registry/";

  private final RegistryConfig config;
  private final MemberRegistry registry;
  private final String members;
  private final String self;

  private RegistryDiscovery(RegistryConfig config, MemberRegistry registry, String self) {
    this.config = config;
    this.registry = registry;
    this.members = ROOT + config.token() + "/members/";
    this.self = members + self;
  }

  /// Blocks until the cluster is complete; a registry that cannot be reached is asked again.
  ///
  /// @param self this member's id, as hexadecimal text
  /// @param urls this member, as `--initial-cluster` would name it
  /// @return all members, in the same form
  /// @throws IOException when this member has no place in the cluster, there is no such cluster, or
  ///     the registry refuses
  public static String join(RegistryConfig config, String self, String urls) throws IOException {
    try (MemberRegistry registry = new MemberRegistry(config)) {
      return new RegistryDiscovery(config, registry, self).join(urls);
    }
  }

  private String join(String urls) throws IOException {
    int size = size();
    requirePlace(retry(() -> registry.list(members)), size);
    retry(
        () -> {
          registry.put(self, urls);
          return self;
        });
    LOG.atInfo()
        .addKeyValue("memberKey", self)
        .addKeyValue("memberInfo", urls)
        .log("register member itself successfully");
    RangeResponse found = retry(() -> registry.list(members));
    requirePlace(found, size);
    while (found.getKvsCount() < size) {
      registry.awaitChange(members, found.getHeader().getRevision());
      found = retry(() -> registry.list(members));
    }
    return found.getKvsList().stream()
        .limit(size)
        .map(member -> member.getValue().toStringUtf8().strip())
        .collect(Collectors.joining(","));
  }

  private int size() throws IOException {
    RangeResponse found = retry(() -> registry.get(ROOT + config.token() + "/_config/size"));
    if (found.getKvsCount() == 0) {
      throw new IOException("discovery: size key not found");
    }
    String text = found.getKvs(0).getValue().toStringUtf8();
    if (!text.matches("0*[1-9][0-9]{0,8}")) {
      throw new IOException("discovery: size key is bad");
    }
    return Integer.parseInt(text);
  }

  /// Those who came first are the members.
  private void requirePlace(RangeResponse found, int size) throws IOException {
    boolean full =
        found.getKvsCount() >= size
            && found.getKvsList().stream()
                .limit(size)
                .noneMatch(member -> member.getKey().toStringUtf8().equals(self));
    if (full) {
      throw new IOException("discovery: cluster is full");
    }
  }

  /// Asks until the registry answers. Each attempt takes as long as a request may.
  private <R> R retry(Supplier<R> request) throws IOException {
    while (true) {
      try {
        return request.get();
      } catch (StatusRuntimeException e) {
        if (!MemberRegistry.isUnanswered(e)) {
          throw new IOException("discovery: " + e.getStatus().getDescription(), e);
        }
        LOG.atWarn()
            .addKeyValue("discovery-endpoints", config.endpoints())
            .addKeyValue("error", e.getMessage())
            .log("retry connecting to discovery service");
      }
    }
  }
}

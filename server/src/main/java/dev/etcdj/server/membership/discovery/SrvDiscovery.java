package dev.etcdj.server.membership.discovery;

import dev.etcdj.proto.host.SrvRecords;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.IdentityConfig;
import dev.etcdj.server.config.Urls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The members as a domain's SRV records name them (CLUS-40..42).
public final class SrvDiscovery {
  private static final Logger LOG = LoggerFactory.getLogger(SrvDiscovery.class);

  private final IdentityConfig self;
  private final Map<InetSocketAddress, URI> ownAddresses = new HashMap<>();
  private final SequencedMap<String, List<URI>> members = new LinkedHashMap<>();

  private SrvDiscovery(IdentityConfig self) {
    this.self = self;
  }

  /// Peer URLs by member name; the others have numbers for names. Blocks.
  ///
  /// @throws IOException when nothing is found, or this member is not among them
  public static SequencedMap<String, List<URI>> find(ClusterConfig.Srv domain, IdentityConfig self)
      throws IOException {
    return new SrvDiscovery(self).find(domain);
  }

  private SequencedMap<String, List<URI>> find(ClusterConfig.Srv domain) throws IOException {
    for (URI url : self.peerUrls()) {
      ownAddresses.put(resolve(Urls.host(url), Urls.port(url, 0)), url);
    }
    String suffix = domain.service().isEmpty() ? "" : "-" + domain.service();
    List<String> failures = new ArrayList<>();
    add("https", "etcd-server-ssl" + suffix, domain.domain(), failures);
    add("http", "etcd-server" + suffix, domain.domain(), failures);
    if (members.isEmpty()) {
      throw new IOException(String.join("\n", failures));
    }
    if (!members.containsKey(self.name())) {
      throw new IOException(
          "cannot find local etcd member \"%s\" in SRV records".formatted(self.name()));
    }
    members.replaceAll((_, urls) -> List.copyOf(urls));
    return members;
  }

  /// Adds what one kind of record says. A target that cannot be resolved is passed over.
  private void add(String scheme, String service, String domain, List<String> failures) {
    String name = "_%s._tcp.%s".formatted(service, domain);
    String failure = "";
    int unnamed = 0;
    try {
      for (SrvRecords.Record record : SrvRecords.of(name)) {
        URI url = URI.create("%s://%s:%d".formatted(scheme, record.target(), record.port()));
        InetSocketAddress address = new InetSocketAddress(record.target(), record.port());
        if (address.isUnresolved()) {
          failure = "lookup " + record.target() + ": no such host";
          LOG.atWarn().addKeyValue("error", failure).log("passing over a target of an SRV record");
          continue;
        }
        URI own = ownAddresses.get(address);
        if (own != null && !own.getScheme().equals(scheme)) {
          failure =
              "bootstrap at %s from DNS for %s has scheme mismatch with expected peer %s"
                  .formatted(url, service, own);
          continue;
        }
        String member = own == null ? Integer.toString(unnamed++) : self.name();
        members.computeIfAbsent(member, _ -> new ArrayList<>()).add(url);
        LOG.atInfo()
            .addKeyValue("node", member + "=" + url)
            .log("got bootstrap from DNS for etcd-server");
      }
    } catch (IOException e) {
      failure = "lookup " + name + ": " + e.getMessage();
    }
    if (!failure.isEmpty()) {
      failures.add("error querying DNS SRV records for _" + service + " " + failure);
    }
  }

  private static InetSocketAddress resolve(String host, int port) throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw new IOException("lookup " + host + ": no such host");
    }
    return address;
  }
}

package dev.etcdj.client.transport;

import dev.etcdj.proto.host.SrvRecords;
import java.util.ArrayList;
import java.util.List;
import javax.naming.NamingException;

/// Finds endpoints by the DNS records `_etcd-client-ssl._tcp.<domain>` and
/// `_etcd-client._tcp.<domain>`, once. To follow changes of the records, give the client the SRV
/// name as its endpoint instead.
///
/// ```java
/// List<String> endpoints = new SrvLookup().endpoints("example.com", "");
/// ```
///
/// Thread: safe; lookups block.
public final class SrvLookup {
  private final String server;

  /// Uses the system's DNS servers, or the one that the system property `etcdj.client.nameServer`
  /// gives as `host:port`.
  public SrvLookup() {
    String chosen = System.getProperty("etcdj.client.nameServer");
    this.server = chosen == null ? "dns:" : "dns://" + chosen;
  }

  /// Returns the endpoints of `domain`, those with TLS first.
  ///
  /// @param suffix appended to the service name, for domains with several clusters; may be empty
  /// @throws NamingException if neither record exists
  public List<String> endpoints(String domain, String suffix) throws NamingException {
    String end = (suffix.isEmpty() ? "" : "-" + suffix) + "._tcp." + domain;
    List<String> found = new ArrayList<>();
    NamingException missing = null;
    try {
      found.addAll(lookUp("_etcd-client-ssl" + end, "https://"));
    } catch (NamingException e) {
      missing = e;
    }
    try {
      found.addAll(lookUp("_etcd-client" + end, "http://"));
    } catch (NamingException e) {
      if (missing != null) {
        throw e;
      }
    }
    return found;
  }

  /// The targets of the records called `name`, each as `scheme` followed by `host:port`.
  public List<String> lookUp(String name, String scheme) throws NamingException {
    return SrvRecords.query(name, server).stream()
        .map(found -> scheme + found.target() + ":" + found.port())
        .toList();
  }
}

package dev.etcdj.etcdctl.flags;

import dev.etcdj.client.transport.SrvLookup;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.naming.NamingException;

/// Finds endpoints by the DNS records `_etcd-client-ssl._tcp.<domain>` and
/// `_etcd-client._tcp.<domain>`.
final class Discovery {
  private Discovery() {}

  /// What `--discovery-srv` finds; nothing when it is not given.
  ///
  /// @throws Failure when neither record is there
  static List<String> endpoints(Arguments flags, Consumer<String> warnings) {
    String domain = flags.text("discovery-srv");
    if (domain.isEmpty()) {
      return List.of();
    }
    List<String> found;
    try {
      found = new SrvLookup().endpoints(domain, flags.text("discovery-srv-name"));
    } catch (NamingException e) {
      throw new Failure(Failure.ERROR, "dns lookup errors: " + e.getMessage());
    }
    if (flags.is("insecure-discovery")) {
      return found;
    }
    List<String> secure = new ArrayList<>();
    for (String endpoint : found) {
      if (endpoint.startsWith("http://")) {
        warnings.accept("ignoring discovered insecure endpoint " + GoText.quote(endpoint));
      } else {
        secure.add(endpoint);
      }
    }
    return secure;
  }
}

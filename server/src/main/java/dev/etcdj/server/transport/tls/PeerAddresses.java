package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.HostNames;
import dev.etcdj.proto.x509.ParsedCertificate;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/// Decides whether a peer connects from an address that its certificate names (CLUS-122).
///
/// @param forward all addresses of a name; none if the lookup fails
/// @param reverse all names of an address, without the final dot; none if the lookup fails
record PeerAddresses(
    Function<String, List<InetAddress>> forward, Function<InetAddress, List<String>> reverse) {
  /// Uses the hosts file and the name servers of the system.
  static PeerAddresses ofSystem() {
    Path hosts = Path.of(System.getProperty("jdk.net.hosts.file", "/etc/hosts"));
    return new PeerAddresses(
        PeerAddresses::addressesOf, address -> namesOf(address, hosts, "dns:"));
  }

  /// Whether the certificate passes without any lookup.
  static boolean passesAtOnce(ParsedCertificate certificate, InetAddress from) {
    List<InetAddress> addresses = certificate.addresses();
    return addresses.contains(from) || (addresses.isEmpty() && certificate.dnsNames().isEmpty());
  }

  /// Blocks for the lookups. As in etcd, a wildcard here covers names of any depth.
  void require(ParsedCertificate certificate, InetAddress from) throws RefusedCertificate {
    List<String> names = certificate.dnsNames();
    if (passesAtOnce(certificate, from)) {
      return;
    }
    if (names.isEmpty()) {
      throw new RefusedCertificate(
          HostNames.mismatch(certificate, from.getHostAddress()), certificate);
    }
    for (String name : names) {
      if (!name.isEmpty() && !name.startsWith("*.") && forward.apply(name).contains(from)) {
        return;
      }
    }
    for (String found : reverse.apply(from)) {
      for (String name : names) {
        if (name.startsWith("*.") ? found.endsWith(name.substring(1)) : found.equals(name)) {
          return;
        }
      }
    }
    throw new RefusedCertificate(
        "tls: \"%s\" does not match any of DNSNames %s"
            .formatted(from.getHostAddress(), Tls.quoted(names)),
        certificate);
  }

  private static List<InetAddress> addressesOf(String name) {
    try {
      return List.of(InetAddress.getAllByName(name));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  /// The JDK's reverse lookup returns only one name, but a pod has one for each of its services.
  ///
  /// @param server JNDI URL of the name server; `dns:` stands for those of the system
  static List<String> namesOf(InetAddress address, Path hostsFile, String server) {
    List<String> names = namesInHostsFile(address, hostsFile);
    return (names.isEmpty() ? pointerRecords(address, server) : names)
        .stream().map(name -> name.replaceFirst("\\.$", "")).toList();
  }

  private static List<String> namesInHostsFile(InetAddress address, Path file) {
    List<String> names = new ArrayList<>();
    try {
      for (String line : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
        List<String> words = List.of(line.replaceFirst("#.*", "").strip().split("\\s+"));
        if (spells(words.getFirst(), address)) {
          names.addAll(words.subList(1, words.size()));
        }
      }
    } catch (IOException e) {
      return List.of();
    }
    return names;
  }

  private static boolean spells(String text, InetAddress address) {
    try {
      return InetAddress.ofLiteral(text).equals(address);
    } catch (IllegalArgumentException notAnAddress) {
      return false;
    }
  }

  @SuppressWarnings("BanJNDI") // The DNS provider returns text and deserializes nothing.
  private static List<String> pointerRecords(InetAddress address, String server) {
    Hashtable<String, String> settings = new Hashtable<>();
    settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    settings.put(Context.PROVIDER_URL, server);
    settings.put("com.sun.jndi.dns.timeout.retries", "2");
    try {
      DirContext dns = new InitialDirContext(settings);
      try {
        Attribute records = dns.getAttributes(arpaName(address), new String[] {"PTR"}).get("PTR");
        return records == null
            ? List.of()
            : Collections.list(records.getAll()).stream().map(String::valueOf).toList();
      } finally {
        dns.close();
      }
    } catch (NamingException e) {
      return List.of();
    }
  }

  private static String arpaName(InetAddress address) {
    boolean v4 = address instanceof Inet4Address;
    String[] labels =
        v4
            ? address.getHostAddress().split("\\.")
            : HexFormat.of().formatHex(address.getAddress()).split("");
    return String.join(".", List.of(labels).reversed()) + (v4 ? ".in-addr.arpa." : ".ip6.arpa.");
  }
}

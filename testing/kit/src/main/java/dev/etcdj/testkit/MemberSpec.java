package dev.etcdj.testkit;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The flags of one member on loopback ports. etcd and etcd-j both understand them. The member is a
/// cluster of its own unless it forms or joins another. [MemberProcess] runs it.
///
/// ```java
/// MemberSpec a = new MemberSpec("a", folder.resolve("a")).set("--snapshot-count=100");
/// MemberSpec b = new MemberSpec("b", folder.resolve("b"));
/// a.formCluster(List.of(a, b));
/// b.formCluster(List.of(a, b));
/// ```
public final class MemberSpec {
  private final String name;
  private final Path dataDir;
  private final int clientPort;
  private final int peerPort;
  private final Map<String, String> flagsByName = new LinkedHashMap<>();
  private String clientUrl;
  private String peerUrl;

  /// Takes free ports.
  public MemberSpec(String name, Path dataDir) throws IOException {
    this(name, dataDir, FreePorts.next(), FreePorts.next());
  }

  public MemberSpec(String name, Path dataDir, int clientPort, int peerPort) {
    this.name = name;
    this.dataDir = dataDir;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
    clientUrl = "http://127.0.0.1:" + clientPort;
    peerUrl = "http://127.0.0.1:" + peerPort;
    set("--name=" + name, "--data-dir=" + dataDir, "--listen-peer-urls=" + peerUrl);
    clientScheme("http").advertisePeerUrl(peerUrl).formCluster(List.of(this));
  }

  /// Sets flags for the next start. Each replaces an earlier flag of its name.
  ///
  /// @param flags each is `--name=value` or `--name`
  public MemberSpec set(String... flags) {
    for (String flag : flags) {
      if (!flag.startsWith("--")) {
        throw new IllegalArgumentException("expected --name=value, found " + flag);
      }
      flagsByName.put(flag.split("=", 2)[0], flag);
    }
    return this;
  }

  /// @param scheme `http`, or `https` for a member that also gets certificates
  public MemberSpec clientScheme(String scheme) {
    clientUrl = scheme + "://127.0.0.1:" + clientPort;
    return set("--listen-client-urls=" + clientUrl, "--advertise-client-urls=" + clientUrl);
  }

  /// Makes peers dial `url`, such as that of a [FaultyLink]. Form or join the cluster afterwards.
  public MemberSpec advertisePeerUrl(String url) {
    peerUrl = url;
    return set("--initial-advertise-peer-urls=" + url);
  }

  /// @param members all that begin the cluster, this one included
  public MemberSpec formCluster(List<MemberSpec> members) {
    return set(
        members.stream()
            .map(member -> member.name + "=" + member.peerUrl)
            .collect(Collectors.joining(",", "--initial-cluster=", "")));
  }

  /// @param members all of a running cluster that has added this one, this one included
  public MemberSpec joinCluster(List<MemberSpec> members) {
    return formCluster(members).set("--initial-cluster-state=existing");
  }

  public List<String> flags() {
    return List.copyOf(flagsByName.values());
  }

  public Path dataDir() {
    return dataDir;
  }

  public int clientPort() {
    return clientPort;
  }

  public int peerPort() {
    return peerPort;
  }

  public String clientUrl() {
    return clientUrl;
  }

  /// The URL that its peers dial.
  public String peerUrl() {
    return peerUrl;
  }

  /// Where it serves `/health` and `/metrics` without TLS.
  String probeUrl() {
    String metrics = flagsByName.get("--listen-metrics-urls");
    return clientUrl.startsWith("https") && metrics != null ? metrics.split("=", 2)[1] : clientUrl;
  }
}

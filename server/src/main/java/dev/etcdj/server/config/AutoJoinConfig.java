package dev.etcdj.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Whether a member forms, joins and leaves its cluster by itself. The wanted members are the first
/// ones of [ClusterConfig#initialMembers].
///
/// @param insecure whether peers may join without a verified certificate
/// @param sizeUrl gives the number of wanted members; null if all listed members are wanted
/// @param sizeCredentials the directory with `token` and `ca.crt` for an https `sizeUrl`
public record AutoJoinConfig(
    boolean enabled, boolean insecure, @Nullable URI sizeUrl, @Nullable Path sizeCredentials) {
  /// The default.
  public static final AutoJoinConfig OFF = new AutoJoinConfig(false, false, null, null);

  /// Checks these settings against the others.
  void requireConsistent(ServerConfig all) throws ConfigException {
    if (!enabled) {
      return;
    }
    ClusterConfig cluster = all.cluster();
    ConfigException.require(
        cluster.srv() == null && cluster.registry() == null,
        () -> "--auto-join takes its peers from --initial-cluster, not from discovery");
    ConfigException.require(
        cluster.fault() == null, () -> "error setting up initial cluster: " + cluster.fault());
    ConfigException.require(
        !cluster.forceNew(),
        () -> "--auto-join excludes --force-new-cluster: use `etcdutl-j recover-quorum`");
    ConfigException.require(
        !cluster.replica(),
        () -> "--auto-join excludes --replica: add a replica with `member add --learner`");
    ConfigException.require(
        all.storage().walDir() == null,
        () -> "--auto-join excludes --wal-dir: a member must lose or keep all its data at once");
    ConfigException.require(
        cluster.maxLearners() > 0, () -> "--auto-join needs --max-learners of at least 1");
    String name = all.identity().name();
    List<URI> own = cluster.initialMembers().getOrDefault(name, List.of());
    ConfigException.require(
        Set.copyOf(own).equals(Set.copyOf(all.identity().peerUrls())),
        () ->
            "--auto-join needs --initial-cluster to list \"%s\" with exactly its --initial-advertise-peer-urls %s"
                .formatted(name, all.identity().peerUrls()));
    List<URI> listed = cluster.initialMembers().values().stream().flatMap(List::stream).toList();
    ConfigException.require(
        Set.copyOf(listed).size() == listed.size(), () -> "--initial-cluster has a duplicate URL");
    TlsConfig tls = all.peers().tls();
    ConfigException.require(
        insecure
            || (tls.certificate() != null
                && tls.trustedCa() != null
                && usesTls(all.peers().urls())
                && usesTls(listed)),
        () ->
            "--auto-join authorises members by their peer certificates: use https peer URLs with"
                + " --peer-cert-file, --peer-key-file and --peer-trusted-ca-file, or set"
                + " --auto-join-insecure");
  }

  private static boolean usesTls(List<URI> urls) {
    return urls.stream().allMatch(url -> Set.of("https", "unixs").contains(url.getScheme()));
  }

  /// Default: off.
  public static final class Builder {
    private boolean enabled;
    private boolean insecure;
    private String sizeUrl = "";
    private @Nullable Path sizeCredentials;

    Builder() {}

    public Builder enabled(boolean value) {
      enabled = value;
      return this;
    }

    public Builder insecure(boolean value) {
      insecure = value;
      return this;
    }

    /// `file:///path` of a number, or `https://…` of a Kubernetes `scale` subresource; empty for
    /// none.
    public Builder sizeUrl(String value) {
      sizeUrl = value;
      return this;
    }

    public Builder sizeCredentials(@Nullable Path value) {
      sizeCredentials = value;
      return this;
    }

    AutoJoinConfig build() throws ConfigException {
      ConfigException.require(
          enabled || sizeUrl.isEmpty(), () -> "--auto-join-size-url needs --auto-join");
      URI url = sizeUrl.isEmpty() ? null : parse(sizeUrl);
      ConfigException.require(
          (url != null && url.getScheme().equals("https")) == (sizeCredentials != null),
          () -> "--auto-join-size-credentials and an https --auto-join-size-url need each other");
      return new AutoJoinConfig(enabled, insecure, url, sizeCredentials);
    }

    private static URI parse(String text) throws ConfigException {
      String expected = "--auto-join-size-url must be file:///PATH or https://HOST/PATH: " + text;
      try {
        URI url = new URI(text);
        ConfigException.require(
            text.startsWith("file:///") || (text.startsWith("https://") && url.getHost() != null),
            () -> expected);
        return url;
      } catch (URISyntaxException e) {
        throw ConfigException.refused(expected);
      }
    }
  }
}

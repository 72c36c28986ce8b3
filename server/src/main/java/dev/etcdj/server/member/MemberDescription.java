package dev.etcdj.server.member;

import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.config.CompactionConfig.Auto;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.tls.Tls;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Builds the response of `Inspect.Describe`.
final class MemberDescription {
  private MemberDescription() {}

  static DescribeResponse of(
      ServerConfig config,
      Certificates certificates,
      StatusReporter status,
      Metrics metrics,
      List<Long> replicas) {
    return withoutMetrics(config, certificates, status).toBuilder()
        .setMetrics(metrics.print())
        .addAllReplicas(replicas)
        .setTimeMillis(System.currentTimeMillis())
        .build();
  }

  static DescribeResponse withoutMetrics(
      ServerConfig config, Certificates certificates, StatusReporter status) {
    return DescribeResponse.newBuilder()
        .setName(config.identity().name())
        .putAllSettings(sharedSettings(config))
        .addAllCertificates(certificates("", config.clients().tls(), certificates.clients()))
        .addAllCertificates(certificates("peer-", config.peers().tls(), certificates.peers()))
        .setShortage(Objects.requireNonNullElse(status.shortage(), ""))
        .build();
  }

  /// Of each file in use, the certificate that expires first.
  private static List<CertificateInfo> certificates(String flagPrefix, TlsConfig files, Tls tls) {
    Map<String, CertificateInfo> byFlag = new TreeMap<>();
    tls.firstToExpire()
        .forEach(
            (use, certificate) ->
                byFlag.put(
                    flag(use, files),
                    CertificateInfo.newBuilder()
                        .setFlag(flagPrefix + flag(use, files))
                        .setSubject(certificate.getSubjectX500Principal().getName())
                        .setNotAfterMillis(certificate.getNotAfter().toInstant().toEpochMilli())
                        .build()));
    return List.copyOf(byFlag.values());
  }

  private static String flag(String use, TlsConfig files) {
    if (use.equals("ca")) {
      return "trusted-ca-file";
    } else if (use.equals("client") && files.clientCertificate() != null) {
      return "client-cert-file";
    }
    return files.certificate() == null ? "auto-tls" : "cert-file";
  }

  /// The settings that should be equal on all members, by flag. Paths, addresses and secrets are
  /// not among them.
  private static Map<String, String> sharedSettings(ServerConfig config) {
    Map<String, Object> flags = new TreeMap<>();
    flags.put("heartbeat-interval", config.timing().heartbeatMillis());
    flags.put("election-timeout", config.timing().electionMillis());
    flags.put("pre-vote", config.timing().preVote());
    flags.put("enable-lease-read", config.timing().leaseRead());
    flags.put(
        "watch-progress-notify-interval", duration(config.timing().watchProgressNotifyNanos()));
    flags.put("quota-backend-bytes", config.limits().quotaBackendBytes());
    flags.put("max-txn-ops", config.limits().maxTxnOps());
    flags.put("max-request-bytes", config.limits().maxRequestBytes());
    flags.put("max-learners", config.cluster().maxLearners());
    flags.put("strict-reconfig-check", config.cluster().strictChanges());
    flags.put("auto-join", config.cluster().autoJoin().enabled());
    flags.put("snapshot-count", config.storage().snapshotCount());
    flags.put("unsafe-no-fsync", config.storage().unsafeNoFsync());
    Auto auto = config.compaction().auto();
    flags.put("auto-compaction-mode", auto instanceof Auto.Revisions ? "revision" : "periodic");
    flags.put(
        "auto-compaction-retention",
        switch (auto) {
          case Auto.Off _ -> "0";
          case Auto.Age age -> duration(age.nanos());
          case Auto.Revisions revisions -> revisions.count();
        });
    flags.put("auto-defrag", config.compaction().autoDefrag());
    flags.put("corrupt-check-time", duration(config.corruption().periodNanos()));
    // The options of a JWT name the files of its keys.
    flags.put("auth-token", config.auth().token().split(",", -1)[0]);
    flags.put("auth-token-ttl", config.auth().simpleTokenSeconds());
    flags.put("bcrypt-cost", config.auth().bcryptCost());
    flags.put("client-cert-auth", config.clients().tls().clientCertAuth());
    flags.put("peer-client-cert-auth", config.peers().tls().clientCertAuth());
    URI backup = config.backup().url();
    flags.put("backup-url", backup == null ? "" : backup.toString().replaceFirst("//[^/]*@", "//"));
    flags.put("backup-retention", duration(config.backup().retentionNanos()));
    flags.put(
        "feature-gates",
        config.features().enabled().stream()
            .map(feature -> feature.label() + "=true")
            .sorted()
            .collect(Collectors.joining(",")));
    Map<String, String> texts = new TreeMap<>();
    flags.forEach((flag, value) -> texts.put(flag, value.toString()));
    return texts;
  }

  /// Returns a duration as a flag takes it, such as `1h30m`.
  private static String duration(long nanos) {
    return Duration.ofNanos(nanos).toString().substring("PT".length()).toLowerCase(Locale.ROOT);
  }
}

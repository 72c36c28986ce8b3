package dev.etcdj.etcdutl.offline;

import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ProcessText;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryReport;
import dev.etcdj.server.member.StartCheck;
import dev.etcdj.server.observability.logging.CapturedWarnings;
import dev.etcdj.server.observability.logging.ProcessLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Finds what would fail or differ if etcd-j were started with a command line of etcd. It runs the
/// server's own parser and checks, writes nothing and contacts no member.
public final class SwapCheck {
  /// How much a finding matters.
  public enum Severity {
    /// The member would not start.
    FAIL,
    /// The member would start, but the operator should look.
    WARN,
    /// A fact about the start.
    NOTE
  }

  /// One line of the report.
  public record Finding(Severity severity, String text) {}

  private final List<Finding> findings = new ArrayList<>();

  private SwapCheck() {}

  /// @param arguments the member's flags
  /// @param environment the member's variables
  public static List<Finding> run(List<String> arguments, Map<String, String> environment) {
    SwapCheck check = new SwapCheck();
    try (CapturedWarnings _ = new CapturedWarnings(text -> check.add(Severity.WARN, text))) {
      check.checkAll(arguments, environment);
    } catch (ConfigException e) {
      boolean shadowed = e.kind() == ConfigException.Kind.SHADOWED;
      check.add(Severity.FAIL, e.getMessage() + (shadowed ? " is set, and so is its flag" : ""));
    }
    return List.copyOf(check.findings);
  }

  private void checkAll(List<String> arguments, Map<String, String> environment)
      throws ConfigException {
    ProcessText.problem(arguments, environment).ifPresent(text -> add(Severity.FAIL, text));
    ConfigLoader loader = new ConfigLoader(environment, "", this::checkLogs);
    if (!(loader.load(arguments.toArray(String[]::new))
        instanceof ConfigLoader.Request.Run(ServerConfig config))) {
      add(Severity.FAIL, "these flags only print the help or the version");
      return;
    }
    InstantSource clock = InstantSource.system();
    StartCheck.refusals(config, clock).forEach(text -> add(Severity.FAIL, text));
    StartCheck.certificateFaults(config, clock).forEach(text -> add(Severity.WARN, text));
    checkDataDirectory(config);
    noteDefaults(config);
  }

  private void checkLogs(LogConfig logs) {
    try {
      ProcessLog.requireUsable(logs);
    } catch (ConfigException e) {
      add(Severity.FAIL, String.valueOf(e.getMessage()));
    }
  }

  private void checkDataDirectory(ServerConfig config) {
    DataDir dir = DataDir.of(config.storage());
    try {
      DirectoryReport report = DirectoryReport.of(config);
      report.refusals().forEach(text -> add(Severity.FAIL, text));
      requireWritable(dir.snap());
      requireWritable(dir.wal());
      switch (report.owner()) {
        case NONE -> {
          if (report.refusals().isEmpty()) {
            checkNewMember(config, dir);
          }
        }
        case WAL_ONLY -> add(Severity.WARN, dir.root() + " has a WAL but has lost its store");
        case ETCD -> describeConversion(report, dir);
        case ETCD_J -> add(Severity.NOTE, dir.root() + " holds etcd-j's data");
      }
    } catch (StartException e) {
      add(Severity.FAIL, String.valueOf(e.getMessage()));
    }
  }

  private static void requireWritable(Path directory) throws StartException {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
      throw new StartException("this user cannot create files in " + existing);
    }
  }

  private void checkNewMember(ServerConfig config, DataDir dir) throws StartException {
    add(Severity.WARN, dir.root() + " holds no data, so the member would start empty");
    ClusterConfig cluster = config.cluster();
    // Discovery would register the member.
    if (cluster.srv() == null && cluster.registry() == null) {
      var _ = InitialCluster.of(config);
    }
  }

  private void describeConversion(DirectoryReport report, DataDir dir) {
    add(
        Severity.NOTE,
        "%s holds the data of etcd %s; its conversion needs %d MiB, and %d MiB are free"
            .formatted(
                dir.root(),
                Objects.requireNonNullElse(report.version(), "(unknown version)"),
                Math.ceilDiv(report.neededBytes(), 1L << 20),
                report.freeBytes() >> 20));
    IndexMemory index = report.index();
    if (index == null) {
      if (report.refusals().isEmpty()) {
        add(Severity.WARN, "etcd changed its files, so the memory was not checked: try again");
      }
    } else if (index.fits(report.heapBytes())) {
      add(
          index.fitsWithHeadroom(report.heapBytes()) ? Severity.NOTE : Severity.WARN,
          index.describe(IndexMemory.keyIndexLimitBytes(report.heapBytes())));
    }
    if (report.inUse()) {
      add(Severity.NOTE, "etcd is running on this directory; stop it before you start etcd-j");
    }
    if (report.needsWholeCluster()) {
      add(
          Severity.WARN,
          "etcd-j cannot join members of etcd 3.5: stop all %d members before you swap any, or upgrade to 3.6 first"
              .formatted(report.members().size()));
    }
  }

  private void noteDefaults(ServerConfig config) {
    if (config.features().has(Feature.LEASE_CHECKPOINT)) {
      add(
          Severity.NOTE,
          "LeaseCheckpoint is on, so a new leader does not renew all leases; etcd's default is off");
    }
    if (config.compaction().sleepNanos() == 0) {
      add(Severity.NOTE, "--compaction-sleep-interval is 0s; etcd's default is 10ms");
    }
  }

  private void add(Severity severity, String text) {
    findings.add(new Finding(severity, text));
  }
}

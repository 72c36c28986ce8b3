package dev.etcdj.server.autojoin;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives auto-join the real disk, backup and threads, and has the two steps that block: the
/// wait of an empty member, and the wait of a member that leaves.
public final class AutoJoinHost {
  private static final Logger LOG = LoggerFactory.getLogger(AutoJoinHost.class);
  private static final long SIZE_TIMEOUT_SECONDS = 10;

  /// Together with the rest of the shutdown, this fits a grace period of 60 s.
  private static final long LEAVE_TIMEOUT_SECONDS = 45;

  private final ServerConfig config;
  private final AutoJoinFiles files;
  private final WantedSize size;

  public AutoJoinHost(ServerConfig config) {
    this.config = config;
    this.files = new AutoJoinFiles(new RealFileStore(), config.storage().dataDir());
    this.size = WantedSizeReader.of(config.cluster());
  }

  /// Blocks for as long as an empty member has to wait, or until the thread is interrupted.
  ///
  /// @param ports is called only if the member is empty
  public StartPlan awaitPlan(EmptyMember.Opener ports) throws StartException {
    DataDir.of(config.storage()).requireFolder();
    try {
      StartPlan plan = AutoJoinStart.withData(config, files);
      if (plan != null) {
        return plan;
      }
      try (EmptyMember empty = ports.open();
          ExecutorService restores =
              Executors.newSingleThreadExecutor(
                  Thread.ofPlatform().name("auto-join-work").daemon().factory())) {
        return empty.await(context(restores));
      }
    } catch (IOException e) {
      throw AutoJoinStart.cannotStart(e);
    }
  }

  /// The context of a member that has data.
  public JoinContext context() {
    return context(task -> Thread.ofVirtual().name("auto-join-work").start(task));
  }

  private JoinContext context(Executor blocking) {
    JoinBackup backup = config.backup().enabled() ? new ConfiguredBackup(config) : JoinBackup.NONE;
    return new JoinContext(files, size, backup, blocking, _ -> {});
  }

  /// Blocks until the member is removed, if the wanted size excludes it. The first step of a
  /// shutdown.
  ///
  /// @param ended is completed when the member stops by itself
  public static void leaveIfUnwanted(AutoJoin autoJoin, CompletableFuture<?> ended) {
    CompletableFuture<Boolean> unwanted = new CompletableFuture<>();
    autoJoin.isUnwanted(unwanted::complete);
    if (!unwanted.completeOnTimeout(false, SIZE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join()) {
      return;
    }
    LOG.info("auto-join: the wanted size excludes this member, so it stops once it is removed");
    boolean removed =
        ended
            .thenApply(_ -> true)
            .completeOnTimeout(false, LEAVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .join();
    if (!removed) {
      LOG.error(
          "auto-join: this member stops without having been removed; if the others lose their"
              + " quorum, raise the size again so that it returns");
    }
  }
}

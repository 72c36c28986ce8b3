package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.durable.Fence;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Raises the member's [Fence] if the backup has a [TakeOver] that replaces its cluster. A store
/// that fails or has no such record proves nothing. For the thread `backup`.
public final class TakeOverCheck {
  private static final Logger LOG = LoggerFactory.getLogger(TakeOverCheck.class);

  /// The longest that a starting member keeps its clients waiting for the first check.
  public static final long START_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// The time between two checks. One that has failed is repeated at the next step.
  public static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Backup backup;
  private final BackupSource member;
  private final Fence fence;
  private final LongSupplier nanoClock;
  private final CompletableFuture<Void> passed = new CompletableFuture<>();

  private long dueNanos;
  private boolean isFailing;

  TakeOverCheck(Backup backup, BackupSource member, Fence fence, LongSupplier nanoClock) {
    this.backup = backup;
    this.member = member;
    this.fence = fence;
    this.nanoClock = nanoClock;
    this.dueNanos = nanoClock.getAsLong();
  }

  /// Completes when the first check has ended without a proof. Any thread.
  CompletableFuture<Void> passed() {
    return passed.copy();
  }

  /// Checks the backup if that is due.
  ///
  /// @return whether the member is fenced
  boolean run(List<TimelineClaim> claims) {
    if (nanoClock.getAsLong() - dueNanos >= 0 && claims.stream().anyMatch(TimelineClaim::holds)) {
      try {
        check(claims);
        dueNanos = nanoClock.getAsLong() + PERIOD_NANOS;
        isFailing = false;
      } catch (IOException e) {
        if (!isFailing && !backup.isAborted()) {
          LOG.atWarn()
              .addKeyValue("error", e.getMessage())
              .log("cannot check in the backup whether another cluster has taken over");
        }
        isFailing = true;
      }
    }
    if (fence.isRaised()) {
      return true;
    }
    passed.complete(null);
    return false;
  }

  /// As [#run], but whether or not a check is due, and it throws what the store throws.
  boolean runNow(List<TimelineClaim> claims) throws IOException {
    check(claims);
    return fence.isRaised();
  }

  private void check(List<TimelineClaim> claims) throws IOException {
    TakeOver record = TakeOver.read(backup);
    if (record == null || !record.replaces(claims, member.revision()) || record.isRevoked(backup)) {
      return;
    }
    if (fence.isLifted(record.revision())) {
      // Members that have no mark to lift, or that join later, would be fenced otherwise.
      record.revoke(backup);
      LOG.atWarn().addKeyValue("revision", record.revision()).log("revoked the take-over");
    } else {
      fence.raise(new Fence.Mark(Fence.Kind.REPLACED, record.revision()));
    }
  }
}

package dev.etcdj.server.authfile;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.agent.Poller;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.durable.StartException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Applies `--auth-file` when the member has joined its cluster, and again whenever the file or one
/// of its passwords changes. Every member does so on a thread of its own. A member acts only on a
/// change of its own file, so members whose files differ for a while do not undo each other's work
/// over and over.
public final class AuthFileWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthFileWatcher.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /// Members that start together refuse each other's changes, so the first failures are normal.
  private static final int QUIET_FAILURES = 20;

  private final Path path;
  private final StateMachine machine;
  private final AuthFileChanges changes;
  private final Poller poller = new Poller("auth-file", Duration.ZERO, this::poll);

  // Set before the thread starts; only that thread uses them afterwards.
  private AuthFile file;
  private Runnable whenProtected = () -> {};
  private @Nullable AuthFile applied;
  private int failures;
  private String reported = "";

  /// @param random fills the salts of passwords
  /// @throws StartException if the file cannot be used
  public AuthFileWatcher(Path path, StateMachine machine, int bcryptCost, Consumer<byte[]> random)
      throws StartException {
    this.path = path;
    this.file = read(path);
    this.machine = machine;
    this.changes = new AuthFileChanges(this::state, bcryptCost, random, this::propose);
  }

  /// @throws StartException if the file cannot be used
  public static AuthFile read(Path path) throws StartException {
    try {
      return AuthFile.read(path);
    } catch (ConfigException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  /// @param onProtected runs once, when the file has first been applied in full
  /// @param onFailure receives an unexpected exception, after which the file has no effect
  public void start(Runnable onProtected, Consumer<Throwable> onFailure) {
    whenProtected = onProtected;
    poller.start(onFailure);
  }

  private Duration poll() throws InterruptedException {
    reread();
    if (!file.equals(applied)) {
      try {
        changes.apply(file);
        applied = file;
        failures = 0;
        LOG.atInfo().addKeyValue("path", path).log("applied the auth file");
        whenProtected.run();
        whenProtected = () -> {};
      } catch (EtcdException e) {
        if (++failures >= QUIET_FAILURES) {
          warnOnce(e.text());
        }
      }
    }
    return failures > 0 && failures < QUIET_FAILURES ? RETRY_DELAY : POLL_INTERVAL;
  }

  private void reread() {
    try {
      AuthFile current = AuthFile.read(path);
      reported = current.equals(file) ? reported : "";
      file = current;
    } catch (ConfigException e) {
      warnOnce(String.valueOf(e.getMessage()));
    }
  }

  private void warnOnce(String error) {
    if (!error.equals(reported)) {
      reported = error;
      LOG.atWarn().addKeyValue("error", error).log("cannot apply the auth file; retrying");
    }
  }

  private AuthState state() {
    return machine.state().auth().current();
  }

  private void propose(int field, MessageLite request) throws InterruptedException {
    BlockingQueue<ApplyResult> result = new LinkedBlockingQueue<>(1);
    var _ =
        machine.proposer().propose(null, field, request, state().memberPrincipal(), result::add);
    if (result.take() instanceof ApplyResult.Refused(EtcdException error)) {
      throw error;
    }
  }

  @Override
  public void close() {
    poller.close();
  }
}

package dev.etcdj.robustness;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One member as an operating system process.
public final class MemberProcess implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();

  private static final @Nullable String LAUNCHER = System.getenv("CI_LAUNCHER");

  private final Path log;
  private final List<String> command;
  private final String clientUrl;
  private @Nullable Process process;

  /// @param prefix put before the JVM's command line, such as a tracer; mostly empty
  MemberProcess(Path log, String clientUrl, List<String> prefix, List<String> arguments) {
    this(log, clientUrl, prefix);
    command.addAll(javaCommand());
    command.addAll(arguments);
  }

  /// @param command a member of ours or of etcd, with its flags
  MemberProcess(Path log, String clientUrl, List<String> command) {
    this.log = log;
    this.clientUrl = clientUrl;
    this.command = new ArrayList<>(command);
  }

  /// What starts a member of ours: the launcher in `CI_LAUNCHER`, or else a JVM with the tests'
  /// class path.
  public static List<String> javaCommand() {
    return new ArrayList<>(LAUNCHER == null ? MemberJvm.COMMAND : List.of(LAUNCHER));
  }

  /// Adds options of the JVM, which overrule the usual ones; before the start. They are meant for
  /// the tests' own JVM, so such a member does not use a launcher.
  void jvmOptions(String... options) {
    int launcher = command.indexOf(LAUNCHER);
    if (launcher >= 0) {
      command.remove(launcher);
      command.addAll(launcher, MemberJvm.COMMAND);
    }
    command.addAll(command.indexOf("-cp"), List.of(options));
  }

  /// Adds flags; before the start.
  void flags(String... flags) {
    command.addAll(List.of(flags));
  }

  public void start() throws IOException {
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
  }

  /// Waits until the member says that it is healthy.
  void awaitHealthy(Duration limit) throws Exception {
    long end = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() < end) {
      if (!running()) {
        throw new AssertionError("the member ended; " + tail());
      }
      if (healthy()) {
        return;
      }
      Thread.sleep(50);
    }
    throw new AssertionError("the member is not healthy after " + limit + "; " + tail());
  }

  boolean healthy() throws InterruptedException {
    try {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(clientUrl + "/health"))
              .timeout(Duration.ofSeconds(8))
              .build();
      return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  /// What `path` of its client port answers, whatever the status.
  String get(String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(clientUrl + path)).timeout(Duration.ofSeconds(8)).build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  /// The id of its cluster as peers send it.
  String clusterId() throws IOException {
    return logText().replaceFirst("(?s).*\"cluster-id\":\"([0-9a-f]+)\".*", "$1");
  }

  /// Waits until the process has ended by itself.
  ///
  /// @return exit status
  int awaitExit(Duration limit) throws Exception {
    if (!current().waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new AssertionError("the member did not end; " + tail());
    }
    return current().exitValue();
  }

  public boolean running() {
    return process != null && process.isAlive();
  }

  public long pid() {
    return current().pid();
  }

  /// Most memory that it has taken so far.
  long mostResidentMegabytes() throws IOException {
    return memory("VmHWM:");
  }

  /// What it takes now, to be printed.
  String footprint() throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/" + pid() + "/fd"))) {
      return memory("VmRSS:") + " MB, " + open.count() + " descriptors";
    }
  }

  private long memory(String name) throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/" + pid() + "/status"))) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
      }
    }
    throw new IOException("no " + name);
  }

  /// SIGSTOP: it does nothing until [#resume], and its connections stay open.
  public void pause() throws Exception {
    signal("STOP");
  }

  /// SIGCONT.
  public void resume() throws Exception {
    signal("CONT");
  }

  private void signal(String name) throws Exception {
    if (new ProcessBuilder("kill", "-" + name, Long.toString(pid())).start().waitFor() != 0) {
      throw new AssertionError("no SIG" + name + " for the member; " + tail());
    }
  }

  /// SIGKILL, and waits until the process is gone.
  public void kill() throws InterruptedException {
    current().descendants().forEach(ProcessHandle::destroyForcibly);
    current().destroyForcibly();
    current().waitFor();
  }

  /// SIGTERM, and waits.
  ///
  /// @return exit status
  public int terminate() throws Exception {
    // A tracer in front does not pass the signal on; the member is its child then.
    current().descendants().findFirst().ifPresentOrElse(ProcessHandle::destroy, current()::destroy);
    if (!current().waitFor(30, TimeUnit.SECONDS)) {
      kill();
      throw new AssertionError("the member did not end on SIGTERM; " + tail());
    }
    return current().exitValue();
  }

  String logText() throws IOException {
    return Files.exists(log) ? Files.readString(log) : "";
  }

  private String tail() throws IOException {
    String text = logText();
    return "end of its log:\n" + text.substring(Math.max(0, text.length() - 4000));
  }

  private Process current() {
    if (process == null) {
      throw new IllegalStateException("not started");
    }
    return process;
  }

  @Override
  public void close() throws InterruptedException {
    if (running()) {
      kill();
    }
  }
}

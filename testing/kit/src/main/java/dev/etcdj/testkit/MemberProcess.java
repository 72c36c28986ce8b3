package dev.etcdj.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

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

/// A member of etcd-j or of etcd as an operating system process. Its output is appended to a file
/// beside its data directory, whose name ends in `.log`.
///
/// ```java
/// MemberSpec spec = new MemberSpec("m", folder.resolve("m")).set("--log-level=debug");
/// try (MemberProcess member = new MemberProcess(spec)) {
///   member.start();
///   member.awaitHealthy(Duration.ofSeconds(120));
///   member.kill();
///   member.start();
/// }
/// ```
public final class MemberProcess implements AutoCloseable {
  private static final @Nullable String LAUNCHER = System.getenv("CI_LAUNCHER");

  private final MemberSpec spec;
  private final Path log;
  private final List<String> program;
  private List<String> wrapper = List.of();
  private @Nullable Process process;

  /// A client loads the JDK's TLS settings, so only the tests that need one create it.
  private static final class Http {
    static final HttpClient CLIENT =
        HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();
  }

  /// A member of etcd-j.
  public MemberProcess(MemberSpec spec) {
    this(spec, javaCommand());
  }

  /// @param program what runs a member, given its flags, such as the binary of etcd
  public MemberProcess(MemberSpec spec, List<String> program) {
    this.spec = spec;
    this.log = Path.of(spec.dataDir() + ".log");
    this.program = new ArrayList<>(program);
  }

  /// What starts a member of ours: the launcher in `CI_LAUNCHER`, or else a JVM with the tests'
  /// class path.
  public static List<String> javaCommand() {
    return new ArrayList<>(LAUNCHER == null ? MemberJvm.COMMAND : List.of(LAUNCHER));
  }

  /// Adds options of the JVM, which overrule the usual ones; before the start. They are meant for
  /// the tests' own JVM, so such a member does not use a launcher.
  public void jvmOptions(String... options) {
    if (program.remove(LAUNCHER)) {
      program.addAll(MemberJvm.COMMAND);
    }
    program.addAll(program.indexOf("-cp"), List.of(options));
  }

  /// Runs the member under a command such as `strace` or `prlimit`, from the next start.
  public MemberProcess under(String... wrapper) {
    this.wrapper = List.of(wrapper);
    return this;
  }

  public MemberSpec spec() {
    return spec;
  }

  /// Starts it with the flags that its spec has now, and does not wait.
  public void start() throws IOException {
    process =
        new ProcessBuilder(Stream.of(wrapper, program, spec.flags()).flatMap(List::stream).toList())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
  }

  /// Waits until the member says that it is healthy.
  public void awaitHealthy(Duration limit) throws Exception {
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

  public boolean healthy() throws InterruptedException {
    try {
      return send("/health").statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  /// What `path` of its client port answers, whatever the status.
  public String get(String path) throws IOException, InterruptedException {
    return send(path).body();
  }

  private HttpResponse<String> send(String path) throws IOException, InterruptedException {
    URI uri = URI.create(spec.probeUrl() + path);
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(8)).build();
    return Http.CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /// The id of its cluster as peers send it.
  public String clusterId() throws IOException {
    return logText().replaceFirst("(?s).*\"cluster-id\":\"([0-9a-f]+)\".*", "$1");
  }

  /// Waits until the process has ended by itself.
  ///
  /// @return exit status
  public int awaitExit(Duration limit) throws Exception {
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
  public long mostResidentMegabytes() throws IOException {
    return memory("VmHWM:");
  }

  /// What it takes now, to be printed.
  public String footprint() throws IOException {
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
  public void kill() {
    List<ProcessHandle> children = current().descendants().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    if (!wrapper.isEmpty() && !children.isEmpty()) {
      // A wrapper such as faketime removes its files when its child has exited.
      current().onExit().completeOnTimeout(current(), 5, TimeUnit.SECONDS).join();
    }
    current().destroyForcibly().onExit().join();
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

  public String logText() throws IOException {
    return Files.exists(log) ? new String(Files.readAllBytes(log), UTF_8) : "";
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
  public void close() {
    if (running()) {
      kill();
    }
  }
}

package dev.etcdj.etcdctl.output;

import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.kv.OpResponse;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Health;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.top.ClusterActivity;
import java.util.List;
import java.util.function.Consumer;

/// Prints answers in one format. A format that has no form for an answer refuses it, with exit 4.
public abstract class Printer {
  private final String format;

  Printer(String format) {
    this.format = format;
  }

  /// The printer that `--write-out` and `--hex` ask for.
  ///
  /// @throws Failure with exit 4 for an unknown format
  public static Printer of(Console console, Arguments flags) {
    boolean hex = flags.is("hex");
    return switch (flags.text("write-out")) {
      case "simple" -> new SimplePrinter(console, hex);
      case "fields" -> new FieldsPrinter(console, hex);
      case "json" -> new JsonPrinter(console, hex);
      case "table" -> new TablePrinter(console);
      case "protobuf" -> new ProtobufPrinter(console);
      default -> throw new Failure(Failure.BAD_FEATURE, "unsupported output format");
    };
  }

  /// The format's name.
  public String format() {
    return format;
  }

  /// An answer that has no method of its own here.
  ///
  /// @param simple prints it in the simple format
  public <T> void print(Answer<T> answer, Consumer<T> simple) {
    print(answer);
  }

  /// Prints an answer by the format's general rules.
  void print(Answer<?> answer) {
    throw unsupported();
  }

  /// Answer to `get`, `put`, `del` or `txn`.
  ///
  /// @param view what to show of each pair that was read, in the simple format
  public void operation(Answer<? extends OpResponse> answer, View view) {
    print(answer);
  }

  /// Events or the last word of `watch`.
  public void watch(WatchResponse response) {
    throw unsupported();
  }

  /// Answer to `member list`.
  public void members(Answer<MemberListResponse> answer) {
    print(answer);
  }

  /// Answers to `endpoint status`.
  public void status(List<Status> answers) {
    throw unsupported();
  }

  /// Answers to `endpoint hashkv`.
  public void hashKv(List<HashKv> answers) {
    throw unsupported();
  }

  /// Answers to `endpoint health`.
  public void health(List<Health> answers) {
    throw unsupported();
  }

  /// Answers to a `backup` command.
  public void backups(List<EndpointAnswer.Backup> answers) {
    throw unsupported();
  }

  /// One view of `top`.
  public void activity(ClusterActivity activity) {
    throw unsupported();
  }

  /// The result of `du`, `top --by`, `slow` or `doctor`.
  public void report(Report report) {
    throw unsupported();
  }

  /// What to show of a pair.
  public enum View {
    PAIR,
    VALUE
  }

  final Failure unsupported() {
    return new Failure(Failure.BAD_FEATURE, format + " not supported as output format");
  }
}

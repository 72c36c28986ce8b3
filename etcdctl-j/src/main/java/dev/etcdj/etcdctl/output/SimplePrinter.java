package dev.etcdj.etcdctl.output;

import com.google.protobuf.ByteString;
import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.kv.DeleteResponse;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.OpResponse;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Health;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.top.ClusterActivity;
import java.util.List;
import java.util.function.Consumer;

/// For people and shell scripts: keys and values a line each, bytes as they are or as `\xNN`.
final class SimplePrinter extends Printer {
  private static final String DIGITS = "0123456789abcdef";

  private final Console console;
  private final boolean hex;

  SimplePrinter(Console console, boolean hex) {
    super("simple");
    this.console = console;
    this.hex = hex;
  }

  @Override
  public <T> void print(Answer<T> answer, Consumer<T> simple) {
    simple.accept(answer.response());
  }

  @Override
  public void operation(Answer<? extends OpResponse> answer, View view) {
    operation(answer.response(), view);
  }

  /// A switch over types would link for several milliseconds at each start.
  private void operation(OpResponse response, View view) {
    if (response instanceof GetResponse get) {
      get.kvs().forEach(pair -> pair(pair, view));
    } else if (response instanceof PutResponse put) {
      console.line("OK");
      if (put.prevKv() != null) {
        pair(put.prevKv(), view);
      }
    } else if (response instanceof DeleteResponse delete) {
      console.line(Long.toString(delete.deleted()));
      delete.prevKvs().forEach(pair -> pair(pair, view));
    } else if (response instanceof TxnResponse txn) {
      console.line(txn.succeeded() ? "SUCCESS" : "FAILURE");
      for (OpResponse op : txn.responses()) {
        console.line("");
        operation(op, view);
      }
    }
  }

  @Override
  public void watch(WatchResponse response) {
    switch (response) {
      case WatchResponse.Events events -> {
        for (Event event : events.events()) {
          console.line(event.type().name());
          if (event.prevKv() != null) {
            pair(event.prevKv(), View.PAIR);
          }
          pair(event.kv(), View.PAIR);
        }
      }
      case WatchResponse.Progress progress ->
          console.line("progress notify: " + progress.header().revision());
      case WatchResponse.Compacted _,
          WatchResponse.Refused _,
          WatchResponse.Failed _,
          WatchResponse.Closed _ -> {}
    }
  }

  @Override
  public void members(Answer<MemberListResponse> answer) {
    rows(Rows.members(answer.response()));
  }

  @Override
  public void status(List<Status> answers) {
    rows(Rows.status(answers));
  }

  @Override
  public void hashKv(List<HashKv> answers) {
    rows(Rows.hashKv(answers));
  }

  @Override
  public void health(List<Health> answers) {
    for (Health answer : answers) {
      if (answer.healthy()) {
        console.line(
            answer.endpoint()
                + " is healthy: successfully committed proposal: took = "
                + GoDuration.format(answer.took()));
      } else {
        console.errorLine(
            answer.endpoint() + " is unhealthy: failed to commit proposal: " + answer.error());
      }
    }
  }

  @Override
  public void backups(List<EndpointAnswer.Backup> answers) {
    answers.forEach(answer -> console.line(BackupText.line(answer)));
  }

  @Override
  public void activity(ClusterActivity activity) {
    ActivityText.lines(activity, Integer.MAX_VALUE).forEach(console::line);
    console.line("");
  }

  @Override
  public void report(Report report) {
    report.lines().forEach(console::line);
    report.notes().forEach(note -> console.errorLine("Note: " + note));
  }

  private void rows(Rows rows) {
    for (List<String> cells : rows.cells()) {
      console.line(String.join(", ", cells));
    }
  }

  private void pair(KeyValue pair, View view) {
    if (view != View.VALUE) {
      bytes(pair.key());
    }
    bytes(pair.value());
  }

  private void bytes(ByteString bytes) {
    if (hex) {
      byte[] text = new byte[bytes.size() * 4];
      int at = 0;
      for (byte b : bytes.toByteArray()) {
        text[at++] = '\\';
        text[at++] = 'x';
        text[at++] = (byte) DIGITS.charAt(b >> 4 & 0xf);
        text[at++] = (byte) DIGITS.charAt(b & 0xf);
      }
      console.bytes(text);
    } else {
      console.bytes(bytes);
    }
    console.line("");
  }
}

package dev.etcdj.etcdctl.output;

import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Health;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.top.ClusterActivity;
import java.util.List;

/// A frame of box-drawing characters, for answers that are rows: titles in the middle of their
/// columns, cells at the right.
final class TablePrinter extends Printer {
  private final Console console;

  TablePrinter(Console console) {
    super("table");
    this.console = console;
  }

  @Override
  public void members(Answer<MemberListResponse> answer) {
    print(Rows.members(answer.response()));
  }

  @Override
  public void status(List<Status> answers) {
    print(Rows.status(answers));
  }

  @Override
  public void hashKv(List<HashKv> answers) {
    print(Rows.hashKv(answers));
  }

  @Override
  public void health(List<Health> answers) {
    print(Rows.health(answers));
  }

  @Override
  public void backups(List<EndpointAnswer.Backup> answers) {
    print(BackupText.rows(answers));
  }

  @Override
  public void activity(ClusterActivity activity) {
    ActivityText.tables(activity).forEach(this::print);
  }

  @Override
  public void report(Report report) {
    Columns table = report.table();
    print(new Rows(table.titles(), table.rows()));
    report.notes().forEach(note -> console.errorLine("Note: " + note));
  }

  private void print(Rows rows) {
    Columns.framed(rows.titles(), rows.cells()).forEach(console::line);
  }
}

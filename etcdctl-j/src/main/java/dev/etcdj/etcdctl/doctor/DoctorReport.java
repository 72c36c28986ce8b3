package dev.etcdj.etcdctl.doctor;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.history.Timeline;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// What `doctor` prints: the current findings, and then the history. In JSON the history is a field
/// of its own, so the other fields describe only the present.
record DoctorReport(Diagnosis diagnosis, Timeline timeline) implements Report {
  @Override
  public JsonObject json() {
    JsonObject json = diagnosis.json();
    json.add("history", timeline.json());
    return json;
  }

  @Override
  public Columns table() {
    Columns findings = diagnosis.table();
    return new Columns(
        findings.alignment(),
        findings.titles(),
        Stream.concat(findings.rows().stream(), timeline.table().rows().stream()).toList());
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>(diagnosis.lines());
    List<String> history = timeline.lines();
    if (!history.isEmpty() && !lines.getLast().isEmpty()) {
      lines.add("");
    }
    lines.addAll(history);
    return lines;
  }

  @Override
  public List<String> notes() {
    return Stream.concat(diagnosis.notes().stream(), timeline.notes().stream()).toList();
  }
}

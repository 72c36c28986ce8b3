package dev.etcdj.etcdctl.doctor;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import java.util.ArrayList;
import java.util.List;

/// The result of `doctor`.
///
/// @param members the names of those that sent their status
/// @param findings the worst first
/// @param notes what could not be checked, and risks that depend on the clients
public record Diagnosis(List<String> members, List<Finding> findings, List<String> notes)
    implements Report {
  static final int EXIT_WARNING = 1;
  static final int EXIT_CRITICAL = 2;
  static final int EXIT_UNKNOWN = 3;

  /// Returns the exit status, by the convention of monitoring plugins.
  int exitStatus() {
    if (findings.isEmpty()) {
      return members.isEmpty() ? EXIT_UNKNOWN : 0;
    }
    return findings.getFirst().severity() == Finding.Severity.CRITICAL
        ? EXIT_CRITICAL
        : EXIT_WARNING;
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("healthy", exitStatus() == 0);
    json.add("members", Report.array(members));
    json.add("findings", Report.array(findings, Diagnosis::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private static JsonObject json(Finding finding) {
    JsonObject json = new JsonObject();
    json.addProperty("severity", finding.severity().word());
    json.addProperty("check", finding.check().word());
    json.addProperty("kind", finding.kind().word());
    json.addProperty("member", finding.member());
    json.addProperty("summary", finding.summary());
    json.add("evidence", Report.array(finding.evidence()));
    json.addProperty("next", finding.next());
    return json;
  }

  @Override
  public Columns table() {
    return new Columns(
        "lll",
        List.of("SEVERITY", "FINDING", "NEXT"),
        findings.stream()
            .map(finding -> List.of(finding.severity().word(), finding.summary(), finding.next()))
            .toList());
  }

  @Override
  public List<String> lines() {
    if (findings.isEmpty()) {
      return List.of(
          members.isEmpty()
              ? "No member could be examined."
              : "No problems found on "
                  + String.join(", ", members)
                  + (notes.isEmpty() ? "." : ", but see the notes."));
    }
    List<String> lines = new ArrayList<>();
    for (Finding finding : findings) {
      if (!lines.isEmpty()) {
        lines.add("");
      }
      lines.add(finding.severity() + ": " + finding.summary());
      finding.evidence().forEach(sentence -> lines.add("  " + sentence));
      lines.add("  Next: " + finding.next());
    }
    if (!notes.isEmpty()) {
      lines.add("");
    }
    return lines;
  }
}

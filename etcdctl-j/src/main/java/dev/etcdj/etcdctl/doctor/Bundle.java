package dev.etcdj.etcdctl.doctor;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.Doctor.Examination;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.du.UsageReport;
import dev.etcdj.etcdctl.history.MemberHistory;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.slow.SlowReport;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.KeySeparators;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// Writes the readings of `doctor` into a ZIP file for a bug report.
///
/// It holds only responses that contain no values: it never reads or watches keys. Members report
/// no secret settings; credentials in URLs are removed here as well.
final class Bundle {
  private static final Pattern URL_CREDENTIALS = Pattern.compile("(?<=://)[^/\\s\"]+@");
  private static final int LISTED = 500;
  private static final int USAGE_DEPTH = 3;
  private static final UsageRequest USAGE =
      UsageReport.request(ByteString.EMPTY, KeySeparators.SLASH, USAGE_DEPTH, LISTED);

  private Bundle() {}

  /// Creates a file that only its owner can read. An existing file is never replaced.
  static OutputStream create(Path path) throws IOException {
    FileAttribute<?>[] attributes =
        FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
            ? new FileAttribute<?>[] {
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
            }
            : new FileAttribute<?>[0];
    return Channels.newOutputStream(
        Files.newByteChannel(
            path, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes));
  }

  /// Writes the examination, the histories, and what `du` and `slow` report.
  static void write(
      OutputStream out, Examination examination, DoctorReport report, ClusterInspector cluster)
      throws IOException {
    Diagnosis diagnosis = examination.diagnosis();
    List<String> text = new ArrayList<>(report.lines());
    text.addAll(report.notes());
    Map<String, String> files = new LinkedHashMap<>();
    files.put("doctor.txt", String.join("\n", text) + "\n");
    files.put("doctor.json", json(() -> report));
    if (!diagnosis.members().isEmpty()) {
      files.put("slow.json", json(() -> SlowReport.read(cluster, LISTED, Duration.ZERO)));
      files.put("du.json", json(() -> cluster.first(member -> UsageReport.read(member, USAGE, 0))));
    }
    for (int i = 0; i < examination.checkups().size(); i++) {
      MemberCheckup member = examination.checkups().get(i);
      // Names need not be unique, nor valid as file names.
      String folder = (i + 1) + "-" + member.name().replaceAll("[^\\w-]", "_") + "/";
      files.put(folder + "status.txt", status(member));
      files.put(folder + "metrics.txt", examination.metrics().get(i));
      member
          .details()
          .forEach(
              (detail, response) ->
                  files.put(
                      folder + detail.name() + ".txt",
                      TextFormat.printer()
                          .printToString(
                              detail.equals(Detail.DESCRIPTION)
                                  ? member.get(Detail.DESCRIPTION).toBuilder().clearMetrics()
                                  : response)));
    }
    for (MemberHistory member : report.timeline().history().members()) {
      HistoryResponse.Builder history =
          HistoryResponse.newBuilder().addAllPeriods(member.periods());
      // As text, the readings would take about 10 MB for each member.
      history
          .getPeriodsBuilderList()
          .forEach(
              period ->
                  period.getSamplesBuilderList().forEach(HistorySample.Builder::clearReading));
      files.put(
          "history-%x.txt".formatted(member.id()), TextFormat.printer().printToString(history));
    }
    try (ZipOutputStream zip = new ZipOutputStream(out)) {
      for (Map.Entry<String, String> file : files.entrySet()) {
        zip.putNextEntry(new ZipEntry(file.getKey()));
        zip.write(redacted(file.getValue()).getBytes(StandardCharsets.UTF_8));
      }
    }
  }

  static String redacted(String text) {
    return URL_CREDENTIALS.matcher(text).replaceAll("REDACTED@");
  }

  private static String status(MemberCheckup member) {
    return "%s\nfirst: %s\nlast: %s\nseconds between them: %s\n%s\n%s\n"
        .formatted(
            member.member(),
            member.first().status(),
            member.last().status(),
            member.seconds(),
            member.probes(),
            member.last().problem());
  }

  private static String json(Supplier<Report> report) {
    Gson gson = new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();
    JsonObject json = new JsonObject();
    try {
      json = report.get().json();
    } catch (EtcdException e) {
      json.addProperty("error", ErrorText.of(e));
    } catch (Failure failure) {
      json.addProperty("error", failure.text());
    }
    return gson.toJson(json) + "\n";
  }
}

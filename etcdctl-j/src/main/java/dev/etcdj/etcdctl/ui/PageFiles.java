package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Failure;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The files of the page. They are listed by name, so no request's path reaches the class loader.
final class PageFiles {
  private static final List<String> NAMES =
      List.of(
          "index.html",
          "style.css",
          "icon.svg",
          "api.js",
          "app.js",
          "charts.js",
          "cluster.js",
          "dom.js",
          "format.js",
          "hour.js",
          "keys.js",
          "separators.js",
          "store.js",
          "traffic.js",
          "value.js",
          "lib/echarts/echarts.min.js",
          "lib/diff/diff.min.js");

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  private PageFiles() {}

  /// Reads all files, and returns them by the path of their URL.
  static Map<String, UiResponse> load() {
    Map<String, UiResponse> files = new HashMap<>();
    for (String name : NAMES) {
      files.put(name.equals("index.html") ? "/" : "/" + name, load(name));
    }
    return Map.copyOf(files);
  }

  private static UiResponse load(String name) {
    try (InputStream in = PageFiles.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new Failure(Failure.ERROR, "this build of etcdctl-j lacks the page's file " + name);
      }
      String extension = name.substring(name.lastIndexOf('.') + 1);
      return new UiResponse(
          HttpResponseStatus.OK,
          CONTENT_TYPES.getOrDefault(extension, "application/octet-stream"),
          ByteString.readFrom(in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.etcdj.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.server.config.HttpConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tells the image's health check where to ask. The text is in a temporary file that has no name
/// and stays open, so the check finds it in `/proc/PID/fd`, and no exit leaves it behind.
final class HealthAddress {
  private HealthAddress() {}

  /// @return the file, which the caller keeps open; null if no temporary file can be made
  static @Nullable FileChannel publish(ServerConfig config) {
    try {
      var path = Files.createTempFile("etcd-j-health-", "");
      // On Unix this option removes the name at once.
      var file =
          FileChannel.open(path, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
      var _ = file.write(UTF_8.encode(text(config) + "\n"));
      return file;
    } catch (IOException e) {
      return null;
    }
  }

  /// The host and the port of the first URL that serves `/health` without TLS, and a name that the
  /// whitelist allows. Empty if there is no such URL.
  static String text(ServerConfig config) {
    HttpConfig http = config.http();
    // With URLs for HTTP, the client URLs serve only gRPC.
    List<URI> urls = http.urls().isEmpty() ? config.clients().urls() : http.urls();
    String name =
        http.hostWhitelist().contains("*")
            ? "localhost"
            : http.hostWhitelist().stream().max(String::compareTo).orElse("localhost");
    return Stream.concat(urls.stream(), http.metricsUrls().stream())
        .filter(url -> url.getScheme().equals("http"))
        .map(
            url ->
                String.join(
                    " ",
                    Urls.host(url).replaceFirst("^(0\\.0\\.0\\.0|::|localhost|)$", "127.0.0.1"),
                    Integer.toString(Urls.port(url, 0)),
                    name.contains(":") ? "[" + name + "]" : name))
        .findFirst()
        .orElse("");
  }
}

package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the tool reads a bucket with a profile of IAM Identity Center. Method: it runs as a
/// process with a home and an environment of its own. One mock on loopback plays the portal and S3.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class SsoProfileTest {
  @Test
  void theLoginOfTheAwsCliGivesTheCredentials(@TempDir Path home) throws Exception {
    HttpServer mock =
        HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", SsoProfileTest::respond);
    String url = "http://127.0.0.1:" + mock.getAddress().getPort();
    logIn(home, url);
    Path output = home.resolve("output");
    ProcessBuilder tool =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "-XX:TieredStopAtLevel=1",
            "-Duser.home=" + home,
            "-cp",
            System.getProperty("java.class.path"),
            Etcdutl.class.getName(),
            "backup",
            "list",
            "--backup-url=s3://bucket/etcd",
            "--backup-s3-endpoint=" + url);
    tool.environment().clear();
    tool.environment()
        .putAll(
            Map.of(
                "HOME",
                home.toString(),
                "AWS_ENDPOINT_URL",
                url,
                "AWS_EC2_METADATA_DISABLED",
                "true"));
    mock.start();
    try {
      tool.redirectErrorStream(true).redirectOutput(output.toFile()).start().waitFor();
    } finally {
      mock.stop(0);
    }
    assertTrue(Files.readString(output).contains("holds no snapshot"), Files.readString(output));
  }

  /// Writes the files of `aws sso login`.
  private static void logIn(Path home, String url) throws Exception {
    byte[] session = MessageDigest.getInstance("SHA-1").digest("work".getBytes(UTF_8));
    Files.writeString(
        Files.createDirectories(home.resolve(".aws/sso/cache"))
            .resolve(HexFormat.of().formatHex(session) + ".json"),
        "{\"accessToken\": \"token\", \"expiresAt\": \"2099-01-01T00:00:00Z\"}");
    Files.writeString(
        home.resolve(".aws/config"),
        """
        [default]
        sso_session = work
        sso_account_id = 123456789012
        sso_role_name = reader
        [sso-session work]
        sso_region = us-east-1
        sso_start_url = %s/start
        """
            .formatted(url));
  }

  private static void respond(HttpExchange exchange) throws IOException {
    String body = "";
    if ("token".equals(exchange.getRequestHeaders().getFirst("x-amz-sso_bearer_token"))) {
      body =
          """
          {"roleCredentials": {"accessKeyId": "ROLE", "secretAccessKey": "secret",
           "sessionToken": "session", "expiration": 4070908800000}}
          """;
    } else if (exchange.getRequestHeaders().getFirst("Authorization").contains("=ROLE/")) {
      body = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    }
    try (exchange) {
      exchange.sendResponseHeaders(body.isEmpty() ? 403 : 200, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }
}

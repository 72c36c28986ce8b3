package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.server.authfile.AuthFile;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a member with `--auth-file` serves nobody without a login, and follows the file.
class AuthFileTest {
  private static final String USERS =
      """
      users: {root: {password-file: root}, app: {password-file: %s, roles: [app]}}
      roles: {app: [{prefix: %s, access: readwrite}]}
      """;

  @TempDir Path folder;

  @Test
  void theUsersExistBeforeTheFirstCallAndFollowTheFile() throws Exception {
    Files.writeString(folder.resolve("root"), "secret\n");
    Files.writeString(folder.resolve("first"), "one");
    Files.writeString(folder.resolve("second"), "two");
    Path file = Files.writeString(folder.resolve("auth.yaml"), USERS.formatted("first", "/a/"));
    try (EtcdServer server = start(file)) {
      server.ready().get(60, TimeUnit.SECONDS);
      assertTrue(put(server, "", "/a/k").contains("user name is empty"));
      assertTrue(put(server, login(server, "root", "secret"), "k").contains("revision"));
      String token = login(server, "app", "one");
      assertTrue(put(server, token, "/a/k").contains("revision"));
      assertTrue(put(server, token, "/a0").contains("permission denied"));

      Path next = Files.writeString(folder.resolve("next"), USERS.formatted("second", "/b/"));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      TestMember.await(() -> !login(server, "app", "two").isEmpty());
      assertEquals("", login(server, "app", "one"));
      token = login(server, "app", "two");
      assertTrue(put(server, token, "/b/k").contains("revision"));
      assertTrue(put(server, token, "/a/k").contains("permission denied"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "users: {app: {}} | the user root is missing",
        "users: {root: {password: x}} | user root has the unknown key password; its keys are password-file, roles",
        "users: {root: {}, app: {}, app: {}} | \"app\" is given twice, in lines 1 and 1",
        "roles: {a: [{prefix: , access: read}]} | has no prefix; write prefix: \"\" for all keys",
        "users: {root: {roles: [a]}} | role a is not declared",
        "users: {root: {password-file: empty}} | must be 1 to 72 bytes of UTF-8",
        "roles: {a: [{key: k}]} | needs the access read, write or readwrite",
        "roles: {a: [{access: read}]} | a permission of role a needs either key or prefix",
      })
  void aFaultIsNamed(String yaml, String fault) throws IOException {
    Files.writeString(folder.resolve("empty"), "\n");
    Path file = Files.writeString(folder.resolve("auth.yaml"), yaml);
    String message = assertThrows(ConfigException.class, () -> AuthFile.read(file)).getMessage();
    assertTrue(message.endsWith(fault), message);
  }

  @Test
  void anEmptyPrefixGrantsAllKeys() throws Exception {
    String yaml = "users: {root: {}}\nroles: {all: [{prefix: '', access: read}]}";
    AuthFile file = AuthFile.read(Files.writeString(folder.resolve("auth.yaml"), yaml));
    Permission all = file.roles().get("all").getFirst();
    assertEquals("\0", all.getKey().toStringUtf8());
    assertEquals("\0", all.getRangeEnd().toStringUtf8());
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE", "UTF-16BE"})
  void namesAndPasswordsAreWhatAnEditorShows(Charset charset) throws Exception {
    Files.writeString(folder.resolve("1"), "\ufeffsécret\r\n  \r\n", charset);
    String yaml = "\ufeffusers: {root: {password-file: 1}, 007: {}, no: {}}\r\n";
    AuthFile file = AuthFile.read(Files.writeString(folder.resolve("auth.yaml"), yaml, charset));
    assertEquals(Set.of("root", "007", "no"), file.users().keySet());
    assertEquals("sécret", file.users().get("root").password());
  }

  private EtcdServer start(Path file) throws Exception {
    var request =
        new ConfigLoader(Map.of(), "")
            .load(
                "--auth-file=" + file,
                "--bcrypt-cost=4",
                "--data-dir=" + folder.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0");
    return EtcdServer.start(((ConfigLoader.Request.Run) request).config());
  }

  /// The token; empty if the login is refused.
  private static String login(EtcdServer server, String user, String password) {
    String request = "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, password);
    var response =
        JsonParser.parseString(post(server, "auth/authenticate", "", request)).getAsJsonObject();
    return response.has("token") ? response.get("token").getAsString() : "";
  }

  private static String put(EtcdServer server, String token, String key) {
    String encoded = Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8));
    return post(server, "kv/put", token, "{\"key\":\"" + encoded + "\"}");
  }

  private static String post(EtcdServer server, String path, String token, String body) {
    int port = server.clientAddresses().getFirst().getPort();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/" + path))
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}

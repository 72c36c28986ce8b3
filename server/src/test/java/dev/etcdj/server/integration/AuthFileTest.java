package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
import java.net.http.WebSocket;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a member with `--auth-file` serves nobody without a login, and follows the file.
@Timeout(120)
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

      replace(file, USERS.formatted("second", "/b/"));
      TestMember.await(() -> !login(server, "app", "two").isEmpty());
      assertEquals("", login(server, "app", "one"));
      token = login(server, "app", "two");
      assertTrue(put(server, token, "/b/k").contains("revision"));
      assertTrue(put(server, token, "/a/k").contains("permission denied"));
    }
  }

  @Test
  void aUserWhoLeavesTheFileLosesItsLoginAndItsStreams() throws Exception {
    Files.writeString(folder.resolve("root"), "secret");
    Path file = Files.writeString(folder.resolve("auth.yaml"), USERS.formatted("root", "k"));
    try (EtcdServer server = start(file);
        HttpClient http = HttpClient.newHttpClient()) {
      server.ready().get(60, TimeUnit.SECONDS);
      String root = login(server, "root", "secret");
      String token = login(server, "app", "secret");
      post(server, "auth/user/add", root, "{\"name\":\"manual\",\"password\":\"own\"}");
      put(server, root, "k/leader");
      String create = "{\"create_request\":{\"key\":\"aw==\"}}";
      Iterator<String> watch = stream(http, server, "watch", token, create);
      Iterator<String> observe =
          stream(http, server, "election/observe", token, "{\"name\":\"aw==\"}");
      Messages socket = new Messages(new LinkedBlockingQueue<>());
      http.newWebSocketBuilder()
          .subprotocols("Bearer", token)
          .buildAsync(url("ws", server, "watch"), socket)
          .thenCompose(open -> open.sendText(create, true))
          .get();
      assertTrue(watch.next().contains("\"created\":true"));
      assertTrue(socket.texts().take().contains("\"created\":true"));
      assertTrue(observe.next().contains("\"kv\""));

      replace(file, "users: {root: {password-file: root}}");
      assertTrue(watch.next().contains("permission denied"));
      assertTrue(socket.texts().take().contains("permission denied"));
      assertFalse(observe.hasNext());
      assertEquals("", login(server, "app", "secret"));
      assertFalse(login(server, "manual", "own").isEmpty());
      TestMember.await(() -> !post(server, "auth/role/list", root, "{}").contains("\"app\""));
      http.shutdownNow();
    }
  }

  @ParameterizedTest
  @CsvSource({"app, readwrite", "renamed, read"})
  void aWatchGoesOnIfTheNextFileAllowsIt(String role, String access) throws Exception {
    String users =
        """
        users: {root: {password-file: root}, app: {password-file: root, roles: [%1$s]}, %3$s: {}}
        roles: {%1$s: [{prefix: k, access: %2$s}]}
        """;
    Files.writeString(folder.resolve("root"), "secret");
    Path file = folder.resolve("auth.yaml");
    Files.writeString(file, users.formatted("app", "read", "leaver"));
    try (EtcdServer server = start(file);
        HttpClient http = HttpClient.newHttpClient()) {
      server.ready().get(60, TimeUnit.SECONDS);
      String root = login(server, "root", "secret");
      String create = "{\"create_request\":{\"key\":\"aw==\"}}";
      Iterator<String> watch =
          stream(http, server, "watch", login(server, "app", "secret"), create);
      try {
        assertTrue(watch.next().contains("\"created\":true"));

        replace(file, users.formatted(role, access, "zed"));
        TestMember.await(() -> post(server, "auth/user/list", root, "{}").contains("zed"));
        // The last change takes the leaver out of the record.
        String leaver = base64("user:leaver");
        String record = "{\"role\":\"etcd-j-auth-file\"}";
        TestMember.await(() -> !post(server, "auth/role/get", root, record).contains(leaver));
        put(server, root, "k");
        String next = watch.next();
        assertTrue(next.contains("\"events\""), next);
      } finally {
        http.shutdownNow();
      }
    }
  }

  @Test
  void aRootWithoutAPasswordCanGetOne() throws Exception {
    Files.writeString(folder.resolve("root"), "secret");
    Path file = Files.writeString(folder.resolve("auth.yaml"), "users: {root: {}}");
    try (EtcdServer server = start(file)) {
      server.ready().get(60, TimeUnit.SECONDS);
      assertEquals("", login(server, "root", ""));
      assertEquals("", login(server, "root", "secret"));
    }
    Files.writeString(file, "users: {root: {password-file: root}}");
    try (EtcdServer server = start(file)) {
      server.ready().get(60, TimeUnit.SECONDS);
      assertFalse(login(server, "root", "secret").isEmpty());
    }
  }

  /// The users before `zed` take time to check, in which a member must not serve.
  @Test
  void aRestartedMemberServesOnlyWhatItsFileSaysNow() throws Exception {
    Files.writeString(folder.resolve("first"), "one");
    Files.writeString(folder.resolve("second"), "two");
    String users =
        """
        users: {root: &a {password-file: first}, a: *a, b: *a, c: *a, d: *a, e: *a, f: *a, %s}
        """;
    Path file = folder.resolve("auth.yaml");
    Files.writeString(file, users.formatted("zed: *a, leaver: *a, certified: {}"));
    try (EtcdServer server = start(file, 9)) {
      server.ready().get(60, TimeUnit.SECONDS);
      assertFalse(login(server, "leaver", "one").isEmpty());
    }
    Files.writeString(file, users.formatted("zed: {password-file: second}, certified: *a"));
    try (EtcdServer server = start(file, 9)) {
      server.ready().get(60, TimeUnit.SECONDS);
      assertEquals("", login(server, "zed", "one"));
      assertFalse(login(server, "zed", "two").isEmpty());
      assertEquals("", login(server, "leaver", "one"));
      assertFalse(login(server, "certified", "one").isEmpty());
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
        "roles: {etcd-j-auth-file: []} | the role etcd-j-auth-file belongs to the members",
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

  private record Messages(BlockingQueue<String> texts) implements WebSocket.Listener {
    @Override
    public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
      texts.add(text.toString());
      socket.request(1);
      return null;
    }
  }

  private static Iterator<String> stream(
      HttpClient http, EtcdServer server, String path, String token, String body) throws Exception {
    return http.send(request(server, path, token, body), HttpResponse.BodyHandlers.ofLines())
        .body()
        .iterator();
  }

  private void replace(Path file, String text) throws IOException {
    Path next = Files.writeString(folder.resolve("next"), text);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private EtcdServer start(Path file) throws Exception {
    return start(file, 4);
  }

  private EtcdServer start(Path file, int bcryptCost) throws Exception {
    var request =
        new ConfigLoader(Map.of(), "")
            .load(
                "--auth-file=" + file,
                "--bcrypt-cost=" + bcryptCost,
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
    return post(server, "kv/put", token, "{\"key\":\"" + base64(key) + "\"}");
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static URI url(String scheme, EtcdServer server, String path) {
    int port = server.clientAddresses().getFirst().getPort();
    return URI.create(scheme + "://127.0.0.1:" + port + "/v3/" + path);
  }

  private static HttpRequest request(EtcdServer server, String path, String token, String body) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url("http", server, path))
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    return request.build();
  }

  private static String post(EtcdServer server, String path, String token, String body) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request(server, path, token, body), HttpResponse.BodyHandlers.ofString())
          .body();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}

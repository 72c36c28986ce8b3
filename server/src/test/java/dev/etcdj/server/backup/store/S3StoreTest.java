package dev.etcdj.server.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.Member;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.RestoreRevision;
import dev.etcdj.server.backup.store.MockBucket.Condition;
import dev.etcdj.server.backup.store.MockBucket.Refusal;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.testkit.ImpostorServer;
import dev.etcdj.testkit.TestAuthority;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.util.HttpResourcesUtils;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.utils.Md5Utils;

/// Guarantee: a bucket keeps the contract of [ObjectStore] whatever its provider asks of a request,
/// or the error names the cause. Method: the real SDK against [MockBucket], with a fixed key,
/// endpoint and region, so that the SDK looks for nothing else.
class S3StoreTest {
  private static final AwsBasicCredentials KEY = AwsBasicCredentials.create("id", "secret");
  private static final byte[] ONE = {1, 2, 3};

  private @TempDir Path folder;
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable one : opened.reversed()) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T keep(T resource) {
    opened.add(resource);
    return resource;
  }

  private ObjectStore store(String url, MockBucket bucket) throws Exception {
    return store(url, "http://127.0.0.1:" + bucket.port(), Map.of());
  }

  private ObjectStore store(String url, String endpoint, Map<String, String> environment)
      throws Exception {
    BackupConfig config =
        ServerConfig.builder()
            .backup(backup -> backup.url(url).s3Endpoint(endpoint).s3Region("test"))
            .build()
            .backup();
    return keep(
        new S3Store(config.url(), config, environment, StaticCredentialsProvider.create(KEY)));
  }

  private static void assertKeepsTheContract(ObjectStore store) throws IOException {
    assertTrue(store.create("log/1", ONE));
    assertFalse(store.create("log/1", new byte[] {9}));
    assertArrayEquals(ONE, store.get("log/1", Integer.MAX_VALUE));
    assertArrayEquals(new byte[] {1, 2}, store.get("log/1", 2));
    store.put("log/2", ONE);
    store.put("log/3", ONE);
    assertEquals(List.of("1", "2"), store.list("log", "", 2));
    assertEquals(List.of("2", "3"), store.list("log", "1", 9));
    store.delete("log/2");
    store.delete("log/2");
    assertNull(store.get("log/2", 9));
  }

  private static void assertFails(String reason, Executable call) {
    String message = assertThrows(IOException.class, call).getMessage();
    assertTrue(message.contains(reason), message);
  }

  /// The SDK sends the write again, which then finds its own object.
  @Test
  void restoredMembersAgreeAlthoughEachWriteFailsAfterItWasStored() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    Backup backup = new Backup(store("s3://bucket/a", bucket), null);
    List<Member> members =
        List.of(
            new Member(1, "a", List.of(), List.of(), false),
            new Member(2, "b", List.of(), List.of(), false));
    BackupPoint point = new BackupPoint(1, 5, 5, 0);
    long first = RestoreRevision.ofTakeOver(backup, new InitialCluster(1, 9, members), point, 0);
    bucket.policy =
        (call, body) -> {
          String name = call.getRequestURI().getPath().replaceFirst("^/bucket/?", "");
          boolean isStored =
              call.getRequestMethod().equals("PUT")
                  && bucket.objects.putIfAbsent(name, body) == null;
          return isStored ? new Refusal(500, "InternalError") : null;
        };
    assertEquals(
        first, RestoreRevision.ofTakeOver(backup, new InitialCluster(2, 9, members), point, 0));
  }

  private final List<String> notices = new ArrayList<>();
  private long nowNanos;

  /// Each pause takes 61 s of virtual time, and then runs `afterPause`.
  private ObjectStore retrying(ObjectStore store, Runnable afterPause) {
    return new RetryingStore(
        store,
        notices::add,
        () -> nowNanos,
        _ -> {
          nowNanos += 61_000_000_000L;
          afterPause.run();
        });
  }

  @Test
  void aRetryingStoreOutwaitsAMinuteOfErrorsAndSaysSo() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.objects.put("a/log/1", ONE);
    ObjectStore store =
        retrying(store("s3://bucket/a", bucket), () -> bucket.policy = (_, _) -> null);
    bucket.policy = (_, _) -> new Refusal(500, "InternalError");
    assertArrayEquals(ONE, store.get("log/1", 9));
    assertEquals(1, notices.size());
    assertTrue(
        notices.getFirst().startsWith("Waiting up to 120 s for the bucket: cannot read log/1"),
        notices::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Ke",
        "<Error><Code>InternalError</Code></Error>",
        "no XML"
      })
  void aBrokenListingIsRequestedAgain(String body) throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.objects.put("a/log/1", ONE);
    bucket.brokenListing = body;
    ObjectStore store = retrying(store("s3://bucket/a", bucket), () -> bucket.brokenListing = null);
    assertEquals(List.of("1"), store.list("log", "", 9));
  }

  @Test
  void aRetryingStoreGivesUpOnABucketThatStaysDown() throws Exception {
    MockBucket bucket = new MockBucket(null);
    ObjectStore store = retrying(store("s3://bucket/a", bucket), () -> {});
    bucket.close();
    assertFails("the bucket has failed for 120 s: cannot list log", () -> store.list("log", "", 9));
  }

  @Test
  void aRetryingStoreFailsAtOnceOnAPermanentError() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    ObjectStore store = retrying(store("s3://bucket/a", bucket), () -> {});
    for (Refusal refusal :
        List.of(new Refusal(403, "InvalidAccessKeyId"), new Refusal(404, "NoSuchBucket"))) {
      bucket.policy = (_, _) -> refusal;
      assertFails(refusal.code(), () -> store.get("log/1", 9));
    }
    assertEquals(List.of(), notices);
  }

  @Test
  void aResponseThatBreaksOffIsRequestedAgain() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.objects.put("a/log/1", ONE);
    ObjectStore store =
        retrying(store("s3://bucket/a", bucket), () -> bucket.policy = (_, _) -> null);
    bucket.policy =
        (call, _) -> {
          try {
            call.sendResponseHeaders(200, ONE.length);
            call.getResponseBody().write(ONE[0]);
            call.getResponseBody().flush();
          } catch (IOException e) {
            throw new AssertionError(e);
          }
          throw new IllegalStateException("the server closes the connection");
        };
    assertArrayEquals(ONE, store.get("log/1", Integer.MAX_VALUE));
  }

  @Test
  void aDirectoryBucketIsRefused() throws Exception {
    ObjectStore store = store("s3://fast--use1-az4--x-s3/a", keep(new MockBucket(null)));
    assertFails("use a general purpose bucket", () -> store.list("log", "", 1));
  }

  @Test
  void worksInABucketThatRequiresAChecksumAndAKmsKey() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.policy =
        (call, body) -> {
          var headers = call.getRequestHeaders();
          if (!call.getRequestMethod().equals("PUT")) {
            return null;
          }
          if (!Md5Utils.md5AsBase64(body).equals(headers.getFirst("Content-MD5"))) {
            return new Refusal(400, "InvalidRequest");
          }
          return "aws:kms".equals(headers.getFirst("x-amz-server-side-encryption"))
                  && "alias/a"
                      .equals(headers.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
              ? null
              : new Refusal(403, "AccessDenied");
        };
    assertFails("AccessDenied", () -> store("s3://bucket/etcd", bucket).put("log/1", ONE));
    assertKeepsTheContract(store("s3://bucket/gr\u00fcn 1?kms-key-id=alias/a", bucket));
    assertEquals("gr\u00fcn 1/log/1", bucket.objects.firstKey());
  }

  @Test
  void usesGooglesPreconditionForGoogle() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.condition = Condition.GOOGLE;
    assertFails("overwrites objects", () -> store("s3://bucket/a", bucket).requireAtomicCreate(1));
    ObjectStore store = store("gs://bucket/a", bucket);
    store.requireAtomicCreate(1);
    assertKeepsTheContract(store);
    assertTrue(bucket.requests.getLast().getFirst("Authorization").startsWith("GOOG4-HMAC-SHA256"));
  }

  /// The expected header is what `curl --aws-sigv4 goog:goog:auto:storage` sends for this request.
  @Test
  void signsForGoogleAsCurlDoes() {
    SdkHttpRequest request =
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.PUT)
            .uri(URI.create("http://127.0.0.1:9000/bucket/log/1?list-type=2&prefix=a%20b%2F"))
            .putHeader("If-None-Match", "*")
            .putHeader("x-amz-te", "append-md5")
            .putHeader("Content-Type", "application/octet-stream")
            .build();
    Clock clock = Clock.fixed(Instant.parse("2026-01-02T03:04:05Z"), ZoneOffset.UTC);
    SdkHttpRequest signed =
        new GoogleSigner()
            .sign(
                all ->
                    all.identity(KEY)
                        .request(request)
                        .payload(() -> new ByteArrayInputStream("body".getBytes(UTF_8)))
                        .putProperty(HttpSigner.SIGNING_CLOCK, clock))
            .request();
    assertEquals(
        "GOOG4-HMAC-SHA256 Credential=id/20260102/auto/storage/goog4_request,"
            + " SignedHeaders=content-type;host;x-goog-content-sha256;x-goog-date;"
            + "x-goog-if-generation-match,"
            + " Signature=4dcf69bfaece2488bf8370735e9d4a28c630917e259a35f711bf3deea58cda51",
        signed.firstMatchingHeader("Authorization").orElseThrow());
  }

  @Test
  void theWriteCheckPassesAnAtomicStoreEvenIfItCannotDelete() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    ObjectStore store = store("s3://bucket/a", bucket);
    store.requireAtomicCreate(1);
    assertEquals(Map.of(), bucket.objects);
    bucket.policy =
        (call, _) -> call.getRequestMethod().equals("DELETE") ? new Refusal(403, "Locked") : null;
    store.requireAtomicCreate(2);
    assertEquals(2, bucket.objects.size());
  }

  @Test
  void theWriteCheckFindsAStoreThatChecksTheConditionAtTheStart() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.condition = Condition.CHECKED_AT_THE_START;
    ObjectStore store = store("s3://bucket/a", bucket);
    assertFails(
        "two overlapping uploads",
        () -> {
          // On a busy machine, the server may begin with the first upload too late.
          for (int token = 0; token < 10; token++) {
            store.requireAtomicCreate(token);
          }
        });
    assertEquals(Map.of(), bucket.objects);

    int requests = bucket.requests.size();
    bucket.condition = Condition.ATOMIC;
    for (int call = 0; call < 60; call++) {
      assertFails("If-None-Match", () -> store.requireAtomicCreate(11));
    }
    assertEquals(requests, bucket.requests.size());
    store.requireAtomicCreate(11);
  }

  @Test
  void theWriteCheckFindsAStoreThatIgnoresTheCondition() throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    bucket.condition = Condition.IGNORED;
    assertFails("If-None-Match", () -> store("s3://bucket/a", bucket).requireAtomicCreate(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {409, 412})
  void aRefusedWriteIsNotTakenForAnExistingObject(int status) throws Exception {
    MockBucket bucket = keep(new MockBucket(null));
    ObjectStore store = store("s3://bucket/a", bucket);
    bucket.policy = (_, body) -> body.length > 0 ? new Refusal(status, "BucketIsFull") : null;
    assertFails("BucketIsFull", () -> store.create("log/1", ONE));

    AtomicBoolean isFirst = new AtomicBoolean(true);
    bucket.policy = (_, _) -> isFirst.getAndSet(false) ? new Refusal(status, "Conflict") : null;
    assertTrue(store.create("log/1", ONE));
  }

  private MockBucket secureBucket(TestAuthority authority, String host) throws Exception {
    authority.issue("s3", host).write(folder.resolve("s.pem"), folder.resolve("s.key"));
    SSLContext tls = SSLContext.getInstance("TLS");
    KeyManager key = SingleKeyManager.read(folder.resolve("s.pem"), folder.resolve("s.key"));
    tls.init(new KeyManager[] {key}, null, null);
    return keep(new MockBucket(tls));
  }

  @Test
  void trustsTheCasThatTheBundleHoldsAtTheMoment() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    String endpoint = "https://127.0.0.1:" + secureBucket(authority, "127.0.0.1").port();
    Path bundle = folder.resolve("ca.crt");
    ObjectStore store = store("s3://bucket/a", endpoint, Map.of("AWS_CA_BUNDLE", "" + bundle));
    assertFails("cannot read AWS_CA_BUNDLE", () -> store.get("log/1", 1));
    new TestAuthority("other").write(bundle);
    Files.setLastModifiedTime(bundle, FileTime.fromMillis(0));
    assertFails("the server's CA in AWS_CA_BUNDLE", () -> store.get("log/1", 1));
    authority.write(bundle);
    assertKeepsTheContract(store);
  }

  @Test
  void refusesAStoreWithoutACertificate() throws Exception {
    ImpostorServer server = keep(ImpostorServer.withoutCertificate());
    ObjectStore store = store("s3://bucket/a", server.url(), Map.of());
    assertThrows(IOException.class, () -> store.get("log/1", 1));
    assertTrue(server.wasRefused());
  }

  /// The SDK asks STS and SSO with a client that has its own context, and a container's agent with
  /// the JVM's default sockets.
  @Test
  void theSourcesOfCredentialsRefuseAServerWithoutACertificate() throws Exception {
    assertNull(store("s3://bucket/a", keep(new MockBucket(null))).get("log/1", 1));

    ImpostorServer tokens = keep(ImpostorServer.withoutCertificate());
    StsClient sts =
        keep(
            StsClient.builder()
                .endpointOverride(URI.create(tokens.url()))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(KEY))
                .build());
    assertThrows(SdkException.class, sts::getCallerIdentity);
    assertTrue(tokens.wasRefused());

    ImpostorServer agent = keep(ImpostorServer.withoutCertificate());
    assertThrows(
        IOException.class,
        () -> HttpResourcesUtils.instance().readResource(URI.create(agent.url())));
    assertTrue(agent.wasRefused());
  }

  /// The mock also serves a request in the form that a proxy gets.
  @Test
  void sendsPlainRequestsToTheProxyWithItsPassword() throws Exception {
    MockBucket proxy = keep(new MockBucket(null));
    String url = "me:a%40b@127.0.0.1:" + proxy.port();
    assertTrue(
        store("s3://bucket/a", "http://s3.test", Map.of("http_proxy", url)).create("b", ONE));
    assertEquals("s3.test", proxy.requests.getLast().getFirst("Host"));
    assertEquals("Basic bWU6YUBi", proxy.requests.getLast().getFirst("Proxy-Authorization"));
  }

  @Test
  void tunnelsTlsThroughTheProxyAndKeepsItsPasswordFromTheStore() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    authority.write(folder.resolve("ca.crt"));
    MockBucket bucket = secureBucket(authority, "s3.test");
    ServerSocket proxy = keep(new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1")));
    Thread.ofVirtual().start(() -> tunnel(proxy, bucket.port()));
    Map<String, String> environment =
        Map.of(
            "HTTPS_PROXY",
            "http://me:a%40b@127.0.0.1:" + proxy.getLocalPort(),
            "AWS_CA_BUNDLE",
            "" + folder.resolve("ca.crt"));
    // The proxy takes one connection, so that one must be kept alive.
    ObjectStore store = store("s3://bucket/a", "https://s3.test", environment);
    assertTrue(store.create("log/1", ONE));
    assertArrayEquals(ONE, store.get("log/1", 9));
    assertNull(bucket.requests.getFirst().getFirst("Proxy-Authorization"));
  }

  private static void tunnel(ServerSocket proxy, int port) {
    try (Socket client = proxy.accept();
        Socket server = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
      var lines = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      assertEquals("CONNECT s3.test:443 HTTP/1.1", lines.readLine());
      while (!lines.readLine().isEmpty()) {
        // The headers do not matter.
      }
      client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
      Thread.ofVirtual().start(() -> copy(server, client));
      copy(client, server);
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
      to.close();
    } catch (IOException _) {
      // The test has ended.
    }
  }
}

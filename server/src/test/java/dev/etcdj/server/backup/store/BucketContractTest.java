package dev.etcdj.server.backup.store;

import dev.etcdj.server.backup.store.MockBucket.Refusal;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.config.ServerConfig;
import java.io.Closeable;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/// The contract on the real SDK, with its retries, against a [MockBucket]. The key, endpoint and
/// region are fixed, so that the SDK looks for nothing else.
class BucketContractTest extends RealStoreContract {
  private static final Refusal DENIED = new Refusal(403, "AccessDenied");

  private MockBucket bucket;

  @BeforeEach
  void open() throws Exception {
    bucket = new MockBucket(null);
    String endpoint = "http://127.0.0.1:" + bucket.port();
    BackupConfig config =
        ServerConfig.builder()
            .backup(backup -> backup.url("s3://bucket").s3Endpoint(endpoint).s3Region("test"))
            .build()
            .backup();
    var key = StaticCredentialsProvider.create(AwsBasicCredentials.create("id", "secret"));
    store = new S3Store(config.url(), config, Map.of(), key);
  }

  @AfterEach
  void close() {
    store.close();
    bucket.close();
  }

  @Override
  protected Closeable failWrite(WriteFault fault) {
    AtomicBoolean isRetry = new AtomicBoolean();
    bucket.policy =
        (call, body) -> {
          if (isRetry.getAndSet(true)) {
            return fault == WriteFault.REPEATED ? null : DENIED;
          }
          if (fault != WriteFault.CUT_OFF) {
            bucket.objects.put(call.getRequestURI().getPath().replace("/bucket/", ""), body);
          }
          throw new IllegalStateException("closes the connection without a response");
        };
    return this::heal;
  }

  @Override
  protected Closeable disconnect() {
    bucket.policy = (_, _) -> DENIED;
    return this::heal;
  }

  private void heal() {
    bucket.policy = (_, _) -> null;
  }
}

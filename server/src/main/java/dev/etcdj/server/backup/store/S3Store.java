package dev.etcdj.server.backup.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.config.BackupConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// Keeps objects in an S3 bucket. No other class uses the AWS SDK, which is an optional dependency.
final class S3Store implements ObjectStore {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(15);

  /// Also ends an upload that the server has stopped reading, which no socket timeout does.
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(60);

  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final BackupConfig config;
  private final String bucket;
  private final String prefix;

  /// Built at the first call, because that takes a second and may ask the network for the region.
  @GuardedBy("this")
  private @Nullable S3Client client;

  S3Store(URI url, BackupConfig config) {
    this.config = config;
    this.bucket = url.getAuthority();
    String path = url.getPath().replaceAll("^/+|/+$", "");
    this.prefix = path.isEmpty() ? "" : path + "/";
  }

  private synchronized S3Client client() {
    if (client == null) {
      client = connect();
    }
    return client;
  }

  private S3Client connect() {
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .connectionTimeout(CONNECT_TIMEOUT)
                    .socketTimeout(READ_TIMEOUT))
            .overrideConfiguration(all -> all.apiCallAttemptTimeout(ATTEMPT_TIMEOUT))
            // Objects carry their own checksums, and many servers refuse the SDK's trailers.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    URI endpoint = config.s3Endpoint();
    if (endpoint != null) {
      builder.endpointOverride(endpoint).forcePathStyle(true);
    }
    if (!config.s3Region().isEmpty()) {
      builder.region(Region.of(config.s3Region()));
    } else if (endpoint != null) {
      // The default chain would end at EC2's instance metadata, which says nothing of this server.
      builder.region(
          new AwsRegionProviderChain(
                  new SystemSettingsRegionProvider(),
                  new AwsProfileRegionProvider(),
                  () -> Region.US_EAST_1)
              .getRegion());
    }
    return builder.build();
  }

  @Override
  public boolean create(String name, byte[] contents) throws IOException {
    return call(
        "write " + name,
        s3 -> {
          try {
            s3.putObject(
                put -> put.bucket(bucket).key(prefix + name).ifNoneMatch("*"), body(contents));
            return true;
          } catch (S3Exception e) {
            if (e.statusCode() == PRECONDITION_FAILED || e.statusCode() == CONFLICT) {
              return false;
            }
            throw e;
          }
        });
  }

  @Override
  public void put(String name, byte[] contents) throws IOException {
    call(
        "write " + name,
        s3 -> s3.putObject(put -> put.bucket(bucket).key(prefix + name), body(contents)));
  }

  private static RequestBody body(byte[] contents) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(contents), contents.length, "application/octet-stream");
  }

  @Override
  public byte @Nullable [] get(String name, int maxBytes) throws IOException {
    GetObjectRequest.Builder request = GetObjectRequest.builder().bucket(bucket).key(prefix + name);
    if (maxBytes < Integer.MAX_VALUE) {
      request.range("bytes=0-" + (maxBytes - 1));
    }
    try {
      return client().getObjectAsBytes(request.build()).asByteArrayUnsafe();
    } catch (NoSuchKeyException e) {
      return null;
    } catch (SdkException e) {
      if (e instanceof S3Exception s3 && s3.statusCode() == RANGE_NOT_SATISFIABLE) {
        return new byte[0];
      }
      throw failure("read " + name, e);
    }
  }

  @Override
  public List<String> list(String folder, String after, int limit) throws IOException {
    String start = prefix + folder + "/";
    return call(
        "list " + folder,
        s3 -> {
          List<String> names = new ArrayList<>();
          s3
              .listObjectsV2Paginator(
                  list ->
                      list.bucket(bucket)
                          .prefix(start)
                          .startAfter(after.isEmpty() ? null : start + after))
              .contents()
              .stream()
              .limit(limit)
              .forEach(object -> names.add(object.key().substring(start.length())));
          names.sort(null);
          return names;
        });
  }

  @Override
  public void delete(String name) throws IOException {
    call("delete " + name, s3 -> s3.deleteObject(one -> one.bucket(bucket).key(prefix + name)));
  }

  private <T> T call(String what, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client());
    } catch (SdkException e) {
      throw failure(what, e);
    }
  }

  private IOException failure(String what, SdkException cause) {
    return new IOException(
        "cannot %s in s3://%s/%s: %s".formatted(what, bucket, prefix, cause.getMessage()), cause);
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }
}

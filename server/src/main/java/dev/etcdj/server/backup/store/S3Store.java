package dev.etcdj.server.backup.store;

import com.google.common.base.Strings;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.server.config.BackupConfig;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/// Keeps objects in a bucket of S3 or of Google Cloud Storage. The AWS SDK is an optional
/// dependency, so only this class and those that it alone uses refer to it.
final class S3Store implements ObjectStore {
  private static final URI GOOGLE = URI.create("https://storage.googleapis.com");

  /// Also ends an upload that the server has stopped reading, which no socket timeout does.
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(60);

  /// S3 refuses a conditional write with 409 while another one is in progress.
  private static final int CREATE_ATTEMPTS = 3;

  /// A store that failed the write check is tested again after so many further calls.
  private static final int CALLS_BETWEEN_CHECKS = 60;

  private static final int PAGE_NAMES = 1_000;

  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  /// S3 reports an error with 200 if it fails after it has begun its response.
  private static final Set<Integer> TEMPORARY_STATUSES = Set.of(200, 408, 429, 500, 502, 503, 504);

  private final URI url;
  private final String bucket;
  private final String prefix;
  private final Map<String, String> options = new HashMap<>();
  private final @Nullable URI endpoint;
  private final boolean isGoogle;
  private final String region;
  private final S3Connections connections;
  private final @Nullable AwsCredentialsProvider credentials;

  private final AtomicInteger callsUntilCheck = new AtomicInteger();

  /// Read by every thread that asks for the write check.
  private volatile @Nullable IOException failedCheck;

  /// Built at the first call, because that takes a second and may ask the network for the region.
  @GuardedBy("this")
  private @Nullable S3Client client;

  /// Takes credentials from the SDK's usual sources, and CAs and proxies from the environment.
  static ObjectStore open(URI url, BackupConfig config) {
    return new S3Store(url, config, System.getenv(), null);
  }

  /// @param credentials null for the SDK's usual sources
  S3Store(
      URI url,
      BackupConfig config,
      Map<String, String> environment,
      @Nullable AwsCredentialsProvider credentials) {
    this.url = url;
    this.bucket = url.getAuthority();
    String path = url.getPath().replaceAll("^/+|/+$", "");
    this.prefix = path.isEmpty() ? "" : path + "/";
    if (url.getQuery() != null) {
      for (String option : url.getQuery().split("&", -1)) {
        String[] nameAndValue = option.split("=", 2);
        options.put(nameAndValue[0], nameAndValue[1]);
      }
    }
    URI given = config.s3Endpoint();
    this.isGoogle =
        url.getScheme().equals("gs")
            || (given != null && String.valueOf(given.getHost()).endsWith(".googleapis.com"));
    this.endpoint = given == null && isGoogle ? GOOGLE : given;
    this.region = isGoogle ? "auto" : config.s3Region();
    this.connections = new S3Connections(environment);
    this.credentials = credentials;
  }

  private synchronized S3Client client() {
    if (client == null) {
      client = connect();
    }
    return client;
  }

  private S3Client connect() {
    if (bucket.endsWith("--x-s3")) {
      throw SdkException.builder()
          .message(
              "a directory bucket does not list objects in order; use a general purpose bucket")
          .build();
    }
    // The SDK's sources of credentials make their own connections, and offer no setting for them.
    DiallingProvider.install();
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClient(connections)
            .overrideConfiguration(all -> all.apiCallAttemptTimeout(ATTEMPT_TIMEOUT))
            // Objects carry their own checksums, and many servers refuse the SDK's trailers.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    if (credentials != null) {
      builder.credentialsProvider(credentials);
    } else if (isGoogle) {
      // The SDK's other sources give AWS's temporary credentials, which Google does not know.
      builder.credentialsProvider(
          AwsCredentialsProviderChain.of(
              EnvironmentVariableCredentialsProvider.create(),
              ProfileCredentialsProvider.create()));
    }
    if (isGoogle) {
      builder.putAuthScheme(new GoogleSigner());
    }
    if (endpoint != null) {
      builder.endpointOverride(endpoint).forcePathStyle(true);
    }
    if (!region.isEmpty()) {
      builder.region(Region.of(region));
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
    PutObjectRequest request = upload(name, contents).ifNoneMatch("*").build();
    for (int attempt = 1; ; attempt++) {
      try {
        client().putObject(request, body(contents));
        return true;
      } catch (SdkException | UncheckedIOException e) {
        int status = e instanceof S3Exception s3 ? s3.statusCode() : 0;
        if (status != PRECONDITION_FAILED && status != CONFLICT) {
          throw failure("write " + name, e);
        }
        // Servers also use these codes when they refuse a write for another reason.
        if (get(name, 1) != null) {
          return false;
        }
        if (attempt == CREATE_ATTEMPTS) {
          throw failure("create the absent object " + name, e);
        }
      }
    }
  }

  @Override
  public void put(String name, byte[] contents) throws IOException {
    call("write " + name, s3 -> s3.putObject(upload(name, contents).build(), body(contents)));
  }

  private PutObjectRequest.Builder upload(String name, byte[] contents) {
    String kmsKey = options.get("kms-key-id");
    return PutObjectRequest.builder()
        .bucket(bucket)
        .key(prefix + name)
        // A bucket with Object Lock refuses an upload without a checksum.
        .contentMD5(Md5Utils.md5AsBase64(contents))
        .serverSideEncryption(options.getOrDefault("sse", kmsKey == null ? null : "aws:kms"))
        .ssekmsKeyId(kmsKey);
  }

  @Override
  public void requireAtomicCreate(long token) throws IOException {
    IOException known = failedCheck;
    if (known != null && callsUntilCheck.getAndDecrement() > 0) {
      throw known;
    }
    failedCheck = null;
    try {
      // This goes first, so that the overlap is not spent on loading classes.
      WriteCheck.run(this, token, WriteCheck::inSequence);
      WriteCheck.run(
          this, ~token, (store, name) -> WriteCheck.overlapping(store, name, this::createSlowly));
    } catch (WriteCheck.NotAtomicException e) {
      callsUntilCheck.set(CALLS_BETWEEN_CHECKS);
      failedCheck = e;
      throw e;
    }
  }

  private boolean createSlowly(String name, byte[] contents, Runnable halfway) throws IOException {
    return ScopedValue.where(S3Connections.HALFWAY, halfway).call(() -> create(name, contents));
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
    } catch (SdkException | UncheckedIOException e) {
      if (e instanceof S3Exception s3 && s3.statusCode() == RANGE_NOT_SATISFIABLE) {
        return new byte[0];
      }
      throw failure("read " + name, e);
    }
  }

  @Override
  public List<String> list(String folder, String after, int limit) throws IOException {
    String start = prefix + folder + "/";
    ListObjectsV2Request.Builder request =
        ListObjectsV2Request.builder()
            .bucket(bucket)
            .prefix(start)
            .maxKeys(Math.min(limit, PAGE_NAMES))
            .startAfter(after.isEmpty() ? null : start + after);
    List<String> names = new ArrayList<>();
    ListObjectsV2Response page;
    do {
      page = call("list " + folder, s3 -> requireWhole(s3.listObjectsV2(request.build())));
      page.contents().forEach(object -> names.add(object.key().substring(start.length())));
      request.continuationToken(page.nextContinuationToken());
    } while (page.isTruncated() && names.size() < limit);
    return names.stream().sorted().limit(limit).toList();
  }

  /// S3 may send the status 200 with any body. The SDK takes an empty one, or a page that names no
  /// next page, for the end of the listing.
  private static ListObjectsV2Response requireWhole(ListObjectsV2Response page) {
    if (page.isTruncated() == null
        || (page.isTruncated() && Strings.isNullOrEmpty(page.nextContinuationToken()))) {
      throw RetryableException.create("the listing is incomplete");
    }
    return page;
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      client().deleteObject(one -> one.bucket(bucket).key(prefix + name));
    } catch (SdkException | UncheckedIOException e) {
      // Unlike S3, Google reports that there is no such object.
      if (!(e instanceof S3Exception s3 && "NoSuchKey".equals(s3.awsErrorDetails().errorCode()))) {
        throw failure("delete " + name, e);
      }
    }
  }

  private <T> T call(String what, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client());
    } catch (SdkException | UncheckedIOException e) {
      throw failure(what, e);
    }
  }

  private IOException failure(String what, RuntimeException cause) {
    String reason = String.valueOf(cause.getMessage());
    if (cause instanceof S3Exception s3 && s3.awsErrorDetails().errorCode() != null) {
      reason = s3.awsErrorDetails().errorCode() + ": " + reason;
    } else if (reason.contains("unknown authority")) {
      reason += "; name the file with the server's CA in AWS_CA_BUNDLE";
    }
    String route = endpoint == null ? "" : " at " + endpoint + connections.route(endpoint);
    String message =
        "cannot %s in %s://%s/%s%s: %s"
            .formatted(what, url.getScheme(), bucket, prefix, route, reason);
    return isTemporary(cause)
        ? new StoreUnavailableException(message, cause)
        : new IOException(message, cause);
  }

  /// Wrong credentials, certificates, permissions and names are not temporary.
  private static boolean isTemporary(Throwable failure) {
    return switch (failure) {
      case SdkServiceException response ->
          response.isThrottlingException() || TEMPORARY_STATUSES.contains(response.statusCode());
      case SocketException _,
          SocketTimeoutException _,
          UnknownHostException _,
          EOFException _,
          XMLStreamException _,
          ApiCallAttemptTimeoutException _,
          RetryableException _ ->
          true;
      default -> failure.getCause() != null && isTemporary(failure.getCause());
    };
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }
}

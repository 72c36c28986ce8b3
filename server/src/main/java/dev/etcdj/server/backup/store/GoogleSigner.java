package dev.etcdj.server.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.proto.files.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.spi.scheme.AuthScheme;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignRequest;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignedRequest;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.IdentityProvider;
import software.amazon.awssdk.identity.spi.IdentityProviders;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/// Turns an S3 request into one for the XML API of Google Cloud Storage, and signs it with an HMAC
/// key. Immutable.
///
/// That API ignores `If-None-Match` on a write, and has `x-goog-if-generation-match: 0` for it. It
/// refuses a request with both `x-goog-` and `x-amz-` headers, and AWS's signature needs the
/// latter. Google's V4 signature is the same algorithm with other names, which the SDK cannot set.
final class GoogleSigner
    implements AuthScheme<AwsCredentialsIdentity>, HttpSigner<AwsCredentialsIdentity> {
  private static final String ALGORITHM = "GOOG4-HMAC-SHA256";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /// Takes the place of AWS's signer.
  @Override
  public String schemeId() {
    return AwsV4AuthScheme.SCHEME_ID;
  }

  @Override
  public IdentityProvider<AwsCredentialsIdentity> identityProvider(IdentityProviders providers) {
    return providers.identityProvider(AwsCredentialsIdentity.class);
  }

  @Override
  public HttpSigner<AwsCredentialsIdentity> signer() {
    return this;
  }

  @Override
  public SignedRequest sign(SignRequest<? extends AwsCredentialsIdentity> unsigned) {
    SdkHttpRequest.Builder request = unsigned.request().toBuilder();
    for (String name : unsigned.request().headers().keySet()) {
      if (name.equalsIgnoreCase("If-None-Match")) {
        request.removeHeader(name).putHeader("x-goog-if-generation-match", "0");
      } else if (name.toLowerCase(Locale.ROOT).startsWith("x-amz-")) {
        request.removeHeader(name);
      }
    }
    ContentStreamProvider body = unsigned.payload().orElse(null);
    String time = TIME.format(unsigned.requireProperty(SIGNING_CLOCK, Clock.systemUTC()).instant());
    try (InputStream in = body == null ? InputStream.nullInputStream() : body.newStream()) {
      String bodyHash = hash(in);
      request.putHeader("x-goog-date", time).putHeader("x-goog-content-sha256", bodyHash);
      request.putHeader(
          "Authorization", authorization(request.build(), bodyHash, time, unsigned.identity()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
    return SignedRequest.builder().request(request.build()).payload(body).build();
  }

  private static String authorization(
      SdkHttpRequest request, String bodyHash, String time, AwsCredentialsIdentity key)
      throws GeneralSecurityException {
    SortedMap<String, String> headers = new TreeMap<>(Map.of("host", host(request)));
    request.forEachHeader(
        (name, values) -> {
          if (name.startsWith("x-goog-") || name.equalsIgnoreCase("Content-Type")) {
            headers.put(name.toLowerCase(Locale.ROOT), String.join(",", values));
          }
        });
    SortedMap<String, String> query = new TreeMap<>();
    request.forEachRawQueryParameter(
        (name, values) ->
            query.put(SdkHttpUtils.urlEncode(name), SdkHttpUtils.urlEncode(values.getFirst())));
    String names = String.join(";", headers.keySet());
    String canonical =
        String.join(
            "\n",
            request.method().name(),
            request.encodedPath(),
            join(query, "=", "&"),
            join(headers, ":", "\n") + "\n",
            names,
            bodyHash);
    String scope = time.substring(0, 8) + "/auto/storage/goog4_request";
    byte[] secret = ("GOOG4" + key.secretAccessKey()).getBytes(UTF_8);
    for (String part : scope.split("/", -1)) {
      secret = hmac(secret, part);
    }
    String canonicalHash =
        HexFormat.of().formatHex(Digests.sha256().digest(canonical.getBytes(UTF_8)));
    byte[] signature = hmac(secret, String.join("\n", ALGORITHM, time, scope, canonicalHash));
    return "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
        .formatted(ALGORITHM, key.accessKeyId(), scope, names, HexFormat.of().formatHex(signature));
  }

  private static String host(SdkHttpRequest request) {
    URI target = request.getUri();
    return target.getHost() + (target.getPort() < 0 ? "" : ":" + target.getPort());
  }

  private static String join(Map<String, String> pairs, String within, String between) {
    return pairs.entrySet().stream()
        .map(pair -> pair.getKey() + within + pair.getValue())
        .collect(Collectors.joining(between));
  }

  private static String hash(InputStream in) throws IOException, GeneralSecurityException {
    MessageDigest digest = Digests.sha256();
    new DigestInputStream(in, digest).transferTo(OutputStream.nullOutputStream());
    return HexFormat.of().formatHex(digest.digest());
  }

  private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(text.getBytes(UTF_8));
  }

  @Override
  public CompletableFuture<AsyncSignedRequest> signAsync(
      AsyncSignRequest<? extends AwsCredentialsIdentity> request) {
    throw new UnsupportedOperationException("the backup uses the synchronous client");
  }
}

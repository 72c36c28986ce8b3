package dev.etcdj.server.api.login;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.util.Base64URL;
import dev.etcdj.core.login.TokenProvider;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.RpcError;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// JSON Web Tokens: signed, so that every member with the key accepts them, and none has to know
/// them (AUTH-64). They name the revision of users and roles at which they were made, and cannot be
/// taken back before they expire.
///
/// What was verified is remembered until it expires: a signature costs more than the request that
/// comes with it. At most `MAX_REMEMBERED`; at the limit all are forgotten and verified again.
final class JwtTokens implements TokenProvider {
  private static final int MAX_REMEMBERED = 10_000;

  private final JwtOptions options;
  private final InstantSource clock;
  private final Executor executor;
  private final Map<String, Verified> remembered = new ConcurrentHashMap<>();

  private record Verified(AuthInfo who, long expiresMillis) {}

  /// @param clock wall clock; those of the members should agree
  /// @param executor signs
  JwtTokens(JwtOptions options, InstantSource clock, Executor executor) {
    this.options = options;
    this.clock = clock;
    this.executor = executor;
  }

  @Override
  public String newPrefix() {
    return "";
  }

  @Override
  public long creationIndex(String token) {
    return 0;
  }

  @Override
  public void issue(ApplyResult.LoggedIn login, Consumer<String> token) {
    JWSSigner signer = options.signer();
    if (signer == null) {
      throw RpcError.TOKEN_VERIFY_ONLY.exception();
    }
    JWSHeader header = new JWSHeader.Builder(options.algorithm()).type(JOSEObjectType.JWT).build();
    long expires = clock.instant().plus(options.ttl()).getEpochSecond();
    Map<String, Object> claims =
        new TreeMap<>(
            Map.of("exp", expires, "revision", login.authRevision(), "username", login.user()));
    try {
      executor.execute(
          () -> token.accept(sign(new JWSObject(header, new Payload(claims)), signer)));
    } catch (RejectedExecutionException e) {
      throw RefusalReason.PASSWORD_QUEUE.exception();
    }
  }

  private static String sign(JWSObject token, JWSSigner signer) {
    try {
      token.sign(signer);
      return token.serialize();
    } catch (JOSEException e) {
      throw new IllegalStateException("a key that was accepted does not sign", e);
    }
  }

  @Override
  public @Nullable AuthInfo find(String token, long authRevision) {
    Verified verified = remembered.get(token);
    if (verified == null) {
      verified = verify(token);
      if (verified == null) {
        return null;
      }
      if (remembered.size() >= MAX_REMEMBERED) {
        remembered.clear();
      }
      remembered.put(token, verified);
    }
    if (clock.millis() >= verified.expiresMillis()) {
      remembered.remove(token);
      return null;
    }
    return verified.who();
  }

  private @Nullable Verified verify(String token) {
    try {
      JWSObject parsed = JWSObject.parse(token);
      // Nimbus skips stray characters in a signature, which etcd refuses.
      boolean authentic =
          options.algorithm().equals(parsed.getHeader().getAlgorithm())
              && token.endsWith("." + Base64URL.encode(parsed.getSignature().decode()))
              && token.equals(token.trim())
              && parsed.verify(options.verifier());
      return authentic ? claims(parsed.getPayload().toJSONObject()) : null;
    } catch (ParseException | JOSEException | RuntimeException e) {
      // A client may send any text, and Nimbus throws unchecked exceptions for some headers.
      return null;
    }
  }

  /// Reads only the claims that etcd reads. `JWTClaimsSet` would also check the types of others.
  private @Nullable Verified claims(@Nullable Map<String, Object> claims) {
    if (claims != null
        && claims.get("username") instanceof String user
        && claims.get("revision") instanceof Number revision
        && claims.getOrDefault("nbf", 0) instanceof Number notBefore
        && claims.getOrDefault("exp", Long.MAX_VALUE) instanceof Number expires
        && clock.millis() >= millis(notBefore)) {
      return new Verified(new AuthInfo(user, revision.longValue()), millis(expires));
    }
    return null;
  }

  private static long millis(Number seconds) {
    return (long) (seconds.doubleValue() * 1_000);
  }
}

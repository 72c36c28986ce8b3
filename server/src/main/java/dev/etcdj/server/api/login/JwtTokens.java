package dev.etcdj.server.api.login;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.admission.RefusalReason;
import dev.etcdj.server.statemachine.auth.AuthInfo;
import dev.etcdj.server.statemachine.state.ApplyResult;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Map;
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
  private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();
  private static final Base64.Decoder DECODER = Base64.getUrlDecoder();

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
  public long madeAt(String token) {
    return 0;
  }

  @Override
  public void issue(ApplyResult.LoggedIn login, Consumer<String> token) {
    Key key = options.signingKey();
    if (key == null) {
      throw RpcError.TOKEN_VERIFY_ONLY.exception();
    }
    JsonObject header = new JsonObject();
    header.addProperty("alg", options.algorithm().name());
    header.addProperty("typ", "JWT");
    JsonObject claims = new JsonObject();
    claims.addProperty("exp", clock.instant().plus(options.ttl()).getEpochSecond());
    claims.addProperty("revision", login.authRevision());
    claims.addProperty("username", login.user());
    String content = encode(header) + "." + encode(claims);
    try {
      executor.execute(() -> token.accept(content + "." + sign(key, content)));
    } catch (RejectedExecutionException e) {
      throw RefusalReason.PASSWORD_QUEUE.exception();
    }
  }

  private static String encode(JsonObject part) {
    return ENCODER.encodeToString(part.toString().getBytes(StandardCharsets.UTF_8));
  }

  private String sign(Key key, String content) {
    try {
      return ENCODER.encodeToString(
          options.algorithm().sign(key, content.getBytes(StandardCharsets.US_ASCII)));
    } catch (GeneralSecurityException e) {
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
    int first = token.indexOf('.');
    int last = token.lastIndexOf('.');
    if (first < 0 || first == last || token.indexOf('.', first + 1) != last) {
      return null;
    }
    try {
      JsonObject header = decode(token.substring(0, first));
      boolean authentic =
          options.algorithm().name().equals(text(header, "alg"))
              && options
                  .algorithm()
                  .verify(
                      options.verifyingKey(),
                      token.substring(0, last).getBytes(StandardCharsets.UTF_8),
                      DECODER.decode(token.substring(last + 1)));
      return authentic ? claims(decode(token.substring(first + 1, last))) : null;
    } catch (IllegalArgumentException
        | GeneralSecurityException
        | JsonParseException
        | IllegalStateException
        | UnsupportedOperationException e) {
      // Anybody may send anything: it is no token.
      return null;
    }
  }

  private @Nullable Verified claims(JsonObject claims) {
    String user = text(claims, "username");
    if (user == null || !claims.has("revision")) {
      return null;
    }
    if (claims.has("nbf") && clock.millis() < millis(claims.get("nbf"))) {
      return null;
    }
    long expires = claims.has("exp") ? millis(claims.get("exp")) : Long.MAX_VALUE;
    return new Verified(new AuthInfo(user, claims.get("revision").getAsLong()), expires);
  }

  private static long millis(JsonElement seconds) {
    return (long) (seconds.getAsDouble() * 1_000);
  }

  private static @Nullable String text(JsonObject object, String name) {
    return object.get(name) instanceof JsonElement value && value.isJsonPrimitive()
        ? value.getAsString()
        : null;
  }

  private static JsonObject decode(String part) {
    return JsonParser.parseString(new String(DECODER.decode(part), StandardCharsets.UTF_8))
        .getAsJsonObject();
  }
}

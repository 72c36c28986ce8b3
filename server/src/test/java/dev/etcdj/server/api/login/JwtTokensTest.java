package dev.etcdj.server.api.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.config.ServerConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantees signed tokens: who has the key reads them, until they end. Source: auth.md
/// AUTH-62..65. `FROM_ETCD` was made by etcd 3.7.1 with the same key.
class JwtTokensTest {
  private static final ApplyResult.LoggedIn LOGIN = new ApplyResult.LoggedIn(5, "alice", 7, "");

  private static final String FROM_ETCD =
      "eyJhbGciOiJQUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjQ2Nzc1MTMxMDQsInJldmlzaW9uIjozLCJ"
          + "1c2VybmFtZSI6InJvb3QifQ.UKdGBje_h6dVdHOALJkAuDo_cBojZmIjIhe6M2oq3Ze11ff98gOg_xRb"
          + "v-yk5K89yVU-GSnr1sxUo3bya5qdBBX9gS0d_VKhz0RVJFShdA4H3OARlmlkiFwqFaO9r73H8Zo2Yyzx"
          + "wI8mqn-X0X6d-ULzvwf0VW9zmWSHIBow-4u47nlHL5ko2ggKqQIkvMFpCn5fZ4-J69DVaa9GxbXrgw38"
          + "vhfEemv4m5JOlGJ59DqE5sBhwQFFc60a91Gynaw48B9wbH6sF0VY_fnCQ-8-KZEohP7HyiVhDF7et543"
          + "gdGgzxRRbqVpxbVo66n_fVjW2Q2vItagsFqrbYSiin0p_g";

  @TempDir Path folder;
  private Instant now = Instant.ofEpochSecond(1_700_000_000);

  private JwtTokens tokens(String method, String privateKey, String publicKey) throws Exception {
    String options =
        withFiles(
            "jwt,ttl=10s,sign-method="
                + method
                + (privateKey == null ? "" : ",priv-key=<" + privateKey + ">")
                + (publicKey == null ? "" : ",pub-key=<" + publicKey + ">"));
    var config = ServerConfig.builder().auth(auth -> auth.token(options)).build();
    TokenOptions.Jwt jwt = (TokenOptions.Jwt) TokenOptions.of(config.auth());
    return new JwtTokens(jwt.options(), () -> now, Runnable::run);
  }

  private static String issue(JwtTokens tokens) {
    List<String> issued = new ArrayList<>();
    tokens.issue(LOGIN, issued::add);
    return issued.getFirst();
  }

  @ParameterizedTest
  @CsvSource({
    "RS256, rsa-pkcs1, rsa-public",
    "RS384, rsa-pkcs8, rsa-public",
    "RS512, rsa-pkcs8, rsa-public-pkcs1",
    "PS256, rsa-pkcs1, rsa-certificate",
    "PS384, rsa-pkcs8, rsa-public",
    "PS512, rsa-pkcs8, rsa-public",
    "ES256, ec256-sec1, ec256-public",
    "ES384, ec384-sec1,",
    "ES512, ec521-sec1,",
    "EdDSA, ed25519-pkcs8, ed25519-public",
    "HS256, rsa-pkcs1,",
    "HS384, rsa-pkcs1,",
    "HS512, rsa-pkcs1,"
  })
  void whoHasTheKeyKnowsWhoItIs(String method, String privateKey, String publicKey)
      throws Exception {
    JwtTokens signer = tokens(method, privateKey, null);
    String token = issue(signer);
    JwtTokens reader =
        publicKey == null ? tokens(method, privateKey, null) : tokens(method, null, publicKey);
    for (int i = 0; i < 2; i++) {
      assertEquals(new AuthInfo("alice", 7), reader.find(token, 9));
    }
    if (publicKey != null) {
      assertNotNull(tokens(method, privateKey, publicKey));
      assertThrows(EtcdException.class, () -> issue(reader));
    }
    now = now.plusSeconds(10);
    assertNull(reader.find(token, 9));
    assertNull(tokens(method, privateKey, null).find(token, 9));
  }

  @Test
  void tokensOfEtcdAreGoodHere() throws Exception {
    assertEquals(new AuthInfo("root", 3), tokens("PS256", null, "rsa-public").find(FROM_ETCD, 3));
    assertNull(tokens("RS256", null, "rsa-public").find(FROM_ETCD, 3));
  }

  @Test
  void whatWasTamperedWithIsNobodys() throws Exception {
    JwtTokens tokens = tokens("ES256", "ec256-sec1", null);
    String token = issue(tokens);
    String[] parts = token.split("\\.");
    String claims = new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8);
    String other = base64(claims.replace("alice", "root"));
    List<String> bad =
        List.of(
            "",
            "a.b.c",
            token + "x",
            token + ".",
            token + "%",
            " " + token,
            base64("null") + "." + parts[1] + "." + parts[2],
            parts[0] + "." + other + "." + parts[2],
            base64("{\"alg\":\"none\"}") + "." + other + ".",
            base64("{\"alg\":\"HS256\"}") + "." + other + "." + parts[2],
            base64("[]") + "." + parts[1] + "." + parts[2],
            parts[0] + "." + parts[1] + ".%%%");
    for (String one : bad) {
      assertNull(tokens.find(one, 7), one);
    }
    assertNull(
        tokens("ES256", "ec256-pkcs8", null).find(issue(tokens("ES384", "ec384-sec1", null)), 7));
    assertNotNull(tokens.find(token, 7));
  }

  /// etcd accepts a secret of any length, and Nimbus alone does not.
  @ParameterizedTest
  @CsvSource({"256, 1", "256, 65", "384, 32", "512, 63", "512, 129"})
  void aSecretOfAnyLengthSignsAsPlainHmacDoes(int bits, int length) throws Exception {
    String secret = "s".repeat(length);
    String token = issue(withSecret(bits, secret));
    assertEquals(signed(bits, secret, token.substring(0, token.lastIndexOf('.'))), token);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"username\":\"a\",\"revision\":3,\"jti\":1,\"aud\":{}} | true",
        "{\"username\":\"a\",\"revision\":3.0,\"nbf\":1700000000,\"exp\":1700000001.5} | true",
        "{\"username\":\"a\",\"revision\":3,\"nbf\":1700000001} | false",
        "{\"username\":\"a\",\"revision\":3,\"exp\":\"never\"} | false",
        "{\"username\":\"a\",\"revision\":3,\"exp\":null} | false",
        "{\"username\":\"a\"} | false",
        "{\"revision\":3} | false",
        "[] | false"
      })
  void claimsOfAnotherIssuerAreChecked(String claims, boolean valid) throws Exception {
    String token = signed(256, "s", base64("{\"alg\":\"HS256\"}") + "." + base64(claims));
    assertEquals(valid ? new AuthInfo("a", 3) : null, withSecret(256, "s").find(token, 3));
  }

  private JwtTokens withSecret(int bits, String secret) throws Exception {
    Path file = Files.writeString(folder.resolve("secret"), secret);
    var options = JwtOptions.of(Map.of("sign-method", "HS" + bits, "priv-key", file.toString()));
    return new JwtTokens(options, () -> now, Runnable::run);
  }

  private static String signed(int bits, String secret, String content) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA" + bits);
    mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), mac.getAlgorithm()));
    byte[] signature = mac.doFinal(content.getBytes(StandardCharsets.UTF_8));
    return content + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
  }

  private static String base64(String text) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /// Texts are etcd's where it has one.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "jwt | auth: invalid auth signature method",
        "other | auth: invalid auth options",
        "jwt,foo | auth: invalid auth options",
        "jwt,ttl=1s,ttl=1s | auth: invalid auth options",
        "jwt,sign-method=RS256 | auth: missing key data",
        "jwt,sign-method=HS256 | auth: missing key data",
        "jwt,sign-method=RS256,priv-key=nosuch | open nosuch: no such file or directory",
        "jwt,sign-method=RS256,ttl=abc | time: invalid duration \"abc\"; expected a duration such as 30s or 1h30m",
        "jwt,sign-method=ES256,priv-key=<rsa-pkcs1> | auth: key is not a valid private key for ES256",
        "jwt,sign-method=ES384,priv-key=<ec256-sec1> | auth: key is not a valid private key for ES384",
        "jwt,sign-method=EdDSA,pub-key=<ec256-public> | auth: key is not a valid public key for EdDSA",
        "jwt,sign-method=ES256,priv-key=<ec256-sec1>,pub-key=<ec256-other-public> "
            + "| auth: public and private keys don't match"
      })
  void wrongOptionsAreNamed(String given, String text) throws Exception {
    String options = withFiles(given);
    var config = ServerConfig.builder().auth(auth -> auth.token(options)).build();
    var e = assertThrows(IllegalArgumentException.class, () -> TokenOptions.of(config.auth()));
    assertEquals(text, e.getMessage());
  }

  /// Puts the path of a key's file in the place of `<its name>`.
  private String withFiles(String options) throws Exception {
    Matcher name = Pattern.compile("<(.*?)>").matcher(options);
    StringBuilder all = new StringBuilder();
    while (name.find()) {
      Path file = folder.resolve(name.group(1));
      Files.write(file, PemKeysTest.file(name.group(1)));
      name.appendReplacement(all, Matcher.quoteReplacement(file.toString()));
    }
    return name.appendTail(all).toString();
  }
}

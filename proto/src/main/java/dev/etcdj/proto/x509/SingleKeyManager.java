package dev.etcdj.proto.x509;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAKey;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// One key and its certificates. They are always shown, whichever CAs the other side names, so that
/// a refusal there says what is wrong with them. Immutable.
public final class SingleKeyManager extends X509ExtendedKeyManager {
  private static final String ALIAS = "key";

  private final PrivateKey key;
  private final List<ParsedCertificate> chain;

  private SingleKeyManager(PrivateKey key, List<ParsedCertificate> chain) {
    this.key = key;
    this.chain = chain;
  }

  /// @throws IOException if a file cannot be read or the key is not that of the first certificate
  public static SingleKeyManager read(Path chainFile, Path keyFile) throws IOException {
    List<ParsedCertificate> chain = Pem.certificates(chainFile);
    PrivateKey key = Pem.privateKey(keyFile);
    PublicKey certified;
    try {
      certified = chain.getFirst().supportedKey();
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "cannot use the certificate in " + chainFile + ": " + e.getMessage(), e);
    }
    if (!belongTogether(key, certified)) {
      throw new IOException(
          "tls: private key does not match public key: " + keyFile + ", " + chainFile);
    }
    return new SingleKeyManager(key, chain);
  }

  private static boolean belongTogether(PrivateKey key, PublicKey certified) {
    if (key instanceof RSAKey own) {
      return certified instanceof RSAKey other && own.getModulus().equals(other.getModulus());
    }
    if (key instanceof ECPrivateKey != certified instanceof ECPublicKey) {
      return false;
    }
    byte[] text = {1, 2, 3};
    try {
      Signature signature =
          Signature.getInstance(key instanceof ECPrivateKey ? "SHA256withECDSA" : "Ed25519");
      signature.initSign(key);
      signature.update(text);
      byte[] signed = signature.sign();
      signature.initVerify(certified);
      signature.update(text);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /// The holder's certificate first.
  public List<ParsedCertificate> chain() {
    return chain;
  }

  private @Nullable String aliasFor(String... keyTypes) {
    return Arrays.asList(keyTypes).contains(key.getAlgorithm()) ? ALIAS : null;
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return key;
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
    return aliasFor(keyType) == null ? null : new String[] {ALIAS};
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
    return getClientAliases(keyType, issuers);
  }

  @Override
  public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return aliasFor(keyTypes);
  }

  @Override
  public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return aliasFor(keyType);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal[] issuers, SSLEngine engine) {
    return aliasFor(keyTypes);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal[] issuers, SSLEngine engine) {
    return aliasFor(keyType);
  }
}

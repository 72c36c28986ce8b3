package dev.etcdj.server.api.login;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.jca.JCAContext;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Set;

/// Gives Nimbus the JDK's Ed25519. Its own signer and verifier need the Tink library (ADR 7).
///
/// @param key private to sign, public to verify
record JdkEd25519(Key key) implements JWSSigner, JWSVerifier {
  @Override
  public Base64URL sign(JWSHeader header, byte[] content) throws JOSEException {
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initSign((PrivateKey) key);
      signature.update(content);
      return Base64URL.encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new JOSEException("cannot sign with Ed25519", e);
    }
  }

  @Override
  public boolean verify(JWSHeader header, byte[] content, Base64URL signed) throws JOSEException {
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initVerify((PublicKey) key);
      signature.update(content);
      return header.getCriticalParams() == null && signature.verify(signed.decode());
    } catch (GeneralSecurityException e) {
      throw new JOSEException("cannot verify with Ed25519", e);
    }
  }

  @Override
  public Set<JWSAlgorithm> supportedJWSAlgorithms() {
    return Set.of(JWSAlgorithm.EdDSA);
  }

  @Override
  public JCAContext getJCAContext() {
    return new JCAContext();
  }
}

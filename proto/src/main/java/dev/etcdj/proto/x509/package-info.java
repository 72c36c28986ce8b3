/// Verifies certificates by the rules of Go's `crypto/x509`, for which the certificates of etcd's
/// users were made. Members, discovery and the client share it (ADR 20). It is not part of the API.
///
/// Read in this order: [dev.etcdj.proto.x509.ChainVerifier] (builds and checks chains),
/// [dev.etcdj.proto.x509.ParsedCertificate], `NameConstraints`, `PolicyConstraints`,
/// [dev.etcdj.proto.x509.HostNames], then the adapters to the JDK's TLS:
/// [dev.etcdj.proto.x509.ChainTrustManager], [dev.etcdj.proto.x509.SingleKeyManager],
/// [dev.etcdj.proto.x509.DiallingProvider] with `CertificateFirst`,
/// [dev.etcdj.proto.x509.HandshakeLimits] and [dev.etcdj.proto.x509.LenientCertificateProvider].
/// [dev.etcdj.proto.x509.Pem] and `SystemRoots` read files.
///
/// Every class may be used from any thread. The JDK computes the signatures.
@NullMarked
package dev.etcdj.proto.x509;

import org.jspecify.annotations.NullMarked;

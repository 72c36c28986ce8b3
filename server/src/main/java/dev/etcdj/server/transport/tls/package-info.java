/// Provides TLS for client and peer connections, both accepted and dialed.
///
/// Read in this order: [Tls] (the entry point), `TlsFiles` (reads and checks the files),
/// `TlsContexts` (creates the handlers of a connection), `MemberTrustManager` (checks allowed names
/// and revocation, on top of `dev.etcdj.proto.x509`), `PeerAddressCheck` (requires a peer's address
/// in its certificate), `HandshakeTurns` and `HandshakeOffload` (keep handshakes from delaying
/// other connections), `LargeHandshakes` (limits their memory), `CertifiedConnections` (closes a
/// connection whose certificate is revoked),
/// `Handshake` and `DialFailures` (log why one failed).
///
/// A thread of the member checks the files for changes once a second. A client's handshake runs on
/// its event loop, and a peer's on the thread `peer-handshake`. Another thread resolves the names
/// in a peer's certificate.
///
/// A member without TLS loads only the class [Tls].
@NullMarked
package dev.etcdj.server.transport.tls;

import org.jspecify.annotations.NullMarked;

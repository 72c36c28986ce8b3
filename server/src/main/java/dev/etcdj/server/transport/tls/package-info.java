/// Provides TLS for client and peer connections, both accepted and dialed.
///
/// Read in this order: [Tls] (the entry point), `TlsFiles` (reads and checks the files),
/// `TlsContexts` (creates the handlers of a connection), `MemberTrustManager` (checks allowed names
/// and revocation, on top of `dev.etcdj.proto.x509`), `PeerAddressCheck` (requires a peer's address
/// in its certificate), `HandshakeTurns` (keeps handshakes from delaying other connections),
/// `LargeHandshakes` (limits their memory), `Handshake` and `DialFailures` (log why one failed).
///
/// A thread of the member checks the files for changes once a second. Handshakes run on the
/// connection's event loop. A separate thread resolves the names in a peer's certificate.
///
/// A member without TLS loads only the class [Tls].
@NullMarked
package dev.etcdj.server.transport.tls;

import org.jspecify.annotations.NullMarked;

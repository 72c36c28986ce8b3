/// TLS for the ports of clients and of members, both ways.
///
/// Read in this order: [dev.etcdj.server.transport.tls.Tls] (what others use), `TlsFiles` (reads
/// the files and finds out whether they fit together), `TlsContexts` (makes connections' handlers
/// of them), `MemberTrustManager` (allowed names and revocation, on top of [dev.etcdj.proto.x509]),
/// `PeerAddressCheck` (a peer's address must be in its certificate), `HandshakeTurns` (keeps
/// handshakes from holding up other connections), `Handshake` and `DialFailures` (log why a
/// handshake failed).
///
/// Files are looked at once a second by a thread of the member. Handshakes run on the connection's
/// event loop; the names in a peer's certificate are looked up on a thread of their own.
///
/// A member without TLS loads nothing of this but [dev.etcdj.server.transport.tls.Tls].
@NullMarked
package dev.etcdj.server.transport.tls;

import org.jspecify.annotations.NullMarked;

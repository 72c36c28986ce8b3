package dev.etcdj.testkit;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A server on loopback that has no private key. It sends the first flight of a TLS 1.2 handshake
/// (RFC 5246 §7.3), and notes whether the client goes on. It then closes the connection.
public final class ImpostorServer implements AutoCloseable {
  private static final int HANDSHAKE_RECORD = 22;
  private static final int SERVER_HELLO = 2;
  private static final int CERTIFICATE = 11;
  private static final int SERVER_KEY_EXCHANGE = 12;
  private static final int SERVER_HELLO_DONE = 14;
  private static final int TIMEOUT_SECONDS = 60;

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
  private final CompletableFuture<Boolean> refused = new CompletableFuture<>();
  private final byte[] flight;

  /// @param messages what it sends between ServerHello and ServerHelloDone
  public ImpostorServer(byte[]... messages) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    // The suite is ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, and the extension is renegotiation_info.
    all.writeBytes(
        message(SERVER_HELLO, hex("0303" + "5a".repeat(32) + "00c02b00" + "0005ff01000100")));
    Arrays.stream(messages).forEach(all::writeBytes);
    all.writeBytes(message(SERVER_HELLO_DONE, new byte[0]));
    flight =
        ByteBuffer.allocate(5 + all.size())
            .put(hex("160303"))
            .putShort((short) all.size())
            .put(all.toByteArray())
            .array();
    Thread.ofPlatform().name("impostor").daemon().start(this::serve);
  }

  /// Starts a server that leaves its certificate out.
  public static ImpostorServer withoutCertificate() throws IOException {
    return new ImpostorServer(unsignedKeyExchange());
  }

  /// Returns a ServerKeyExchange with the base point of X25519, and no signature.
  public static byte[] unsignedKeyExchange() {
    return message(SERVER_KEY_EXCHANGE, hex("03001d20" + "09" + "00".repeat(31)));
  }

  /// Returns a Certificate message with these bytes as its only certificate.
  public static byte[] certificate(byte[] encoded) {
    return message(CERTIFICATE, withLength(withLength(encoded)));
  }

  /// The address as an HTTPS URL.
  public String url() {
    return "https://127.0.0.1:" + port();
  }

  public int port() {
    return listener.getLocalPort();
  }

  /// Waits for the first client, and returns whether it ended the handshake in place of sending its
  /// own key exchange.
  public boolean wasRefused() throws ExecutionException, InterruptedException, TimeoutException {
    return refused.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        client.setSoTimeout(TIMEOUT_SECONDS * 1000);
        DataInputStream in = new DataInputStream(client.getInputStream());
        // The record of the ClientHello has a type, a version and a length.
        in.skipNBytes(3);
        in.skipNBytes(in.readUnsignedShort());
        client.getOutputStream().write(flight);
        refused.complete(in.read() != HANDSHAKE_RECORD);
      } catch (IOException _) {
        // A client that gave up before the flight has judged nothing.
      }
    }
  }

  private static byte[] message(int type, byte[] body) {
    return ByteBuffer.allocate(4 + body.length).put((byte) type).put(withLength(body)).array();
  }

  /// Puts a length of 24 bits before the bytes.
  private static byte[] withLength(byte[] bytes) {
    ByteBuffer buffer = ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes);
    return Arrays.copyOfRange(buffer.array(), 1, buffer.capacity());
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}

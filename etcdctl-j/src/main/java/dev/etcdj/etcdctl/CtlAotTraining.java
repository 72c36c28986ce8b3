package dev.etcdj.etcdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.ProcessInput;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.mvccpb.KeyValue;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Runs the common commands once against made-up answers on a loopback port, so that the JVM can
/// record which classes a start needs (its ahead-of-time cache). Run by the launcher after a build.
final class CtlAotTraining {
  /// A build may keep the machine busy, and a rehearsal that is late would leave no cache.
  private static final Map<String, String> PATIENT =
      Map.of(
          "ETCDCTL_COMMAND_TIMEOUT", "2m",
          "ETCDCTL_DIAL_TIMEOUT", "2m",
          "ETCDCTL_KEEPALIVE_TIMEOUT", "2m");

  private CtlAotTraining() {}

  /// With the argument `tls`, also a command over TLS.
  public static void main(String[] args) throws Exception {
    // Every command does this; the training commands have an environment of their own.
    ProcessInput.environment(System.getenv()).forEach((_, _) -> {});
    try (ServerSocket listening = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Thread.ofPlatform().daemon().start(() -> serve(listening));
      String endpoint = "--endpoints=127.0.0.1:" + listening.getLocalPort();
      run(List.of("put", "key", "value", endpoint));
      run(List.of("get", "key", endpoint));
      run(List.of("get", "key", "--prefix", "-w", "json", endpoint));
      run(List.of("get", "key", "-w", "fields", endpoint));
      run(List.of("del", "key", endpoint));
      run(List.of("version"));
    }
    if (List.of(args).contains("tls")) {
      trainTls();
    }
  }

  private static void trainTls() throws Exception {
    Path folder = Files.createTempDirectory("etcdctl-j-aot-training");
    try {
      TrainingCertificate certificate = TrainingCertificate.make(folder);
      try (ServerSocket listening = certificate.listen()) {
        Thread.ofPlatform().daemon().start(() -> serve(listening));
        List<String> get = new ArrayList<>(List.of("get", "key"));
        get.add("--endpoints=https://127.0.0.1:" + listening.getLocalPort());
        get.add("--cacert=" + certificate.certificate());
        get.add("--cert=" + certificate.certificate());
        get.add("--key=" + certificate.key());
        run(get);
      }
    } finally {
      try (Stream<Path> files = Files.walk(folder)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }

  private static void run(List<String> args) {
    Console console =
        new Console(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            OutputStream.nullOutputStream(),
            PATIENT);
    int exit = Etcdctl.run(args, console);
    if (exit != 0) {
      throw new IllegalStateException("rehearsal of " + args + " ended with " + exit);
    }
  }

  private static void serve(ServerSocket listening) {
    while (!listening.isClosed()) {
      try (Socket socket = listening.accept()) {
        new OneKey(socket).serve();
      } catch (IOException e) {
        // The command is done, or all are.
      }
    }
  }

  /// A server that knows one key, whatever is asked, and as much HTTP/2 as that takes. A real one
  /// would fill the cache with classes that no command needs.
  private record OneKey(DataInputStream in, DataOutputStream out) {
    private static final int PREFACE_BYTES = 24;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    /// `:status: 200` with gRPC's content type, and `grpc-status: 0`.
    private static final byte[] OK =
        "\210\0\014content-type\020application/grpc".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] ENDED =
        "\0\013grpc-status\0010".getBytes(StandardCharsets.US_ASCII);

    private static final RangeResponse ONE_KEY =
        RangeResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setRevision(2))
            .addKvs(
                KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key"))
                    .setValue(ByteString.copyFromUtf8("value")))
            .setCount(1)
            .build();

    OneKey(Socket socket) throws IOException {
      this(
          new DataInputStream(socket.getInputStream()),
          new DataOutputStream(socket.getOutputStream()));
    }

    void serve() throws IOException {
      in.skipNBytes(PREFACE_BYTES);
      write(SETTINGS, 0, 0, new byte[0]);
      String asked = "";
      while (true) {
        int head = in.readInt();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = in.readNBytes(head >>> 8);
        if (payload.length < head >>> 8) {
          throw new EOFException();
        }
        if ((head & 0xff) == HEADERS) {
          asked = new String(payload, StandardCharsets.US_ASCII);
        } else if ((head & 0xff) == DATA && (flags & END_STREAM) != 0) {
          answer(stream, answerTo(asked));
        }
      }
    }

    private static MessageLite answerTo(String asked) {
      if (asked.contains("/Put")) {
        return PutResponse.getDefaultInstance();
      }
      return asked.contains("/DeleteRange") ? DeleteRangeResponse.getDefaultInstance() : ONE_KEY;
    }

    private void answer(int stream, MessageLite message) throws IOException {
      write(HEADERS, END_HEADERS, stream, OK);
      byte[] bytes = message.toByteArray();
      byte[] framed = new byte[5 + bytes.length];
      framed[4] = (byte) bytes.length;
      System.arraycopy(bytes, 0, framed, 5, bytes.length);
      write(DATA, 0, stream, framed);
      write(HEADERS, END_HEADERS | END_STREAM, stream, ENDED);
    }

    private void write(int type, int flags, int stream, byte[] payload) throws IOException {
      out.writeInt(payload.length << 8 | type);
      out.writeByte(flags);
      out.writeInt(stream);
      out.write(payload);
    }
  }
}

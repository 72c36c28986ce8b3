package dev.etcdj.server.integration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashKVResponse;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a data directory of each released store format opens with all that it holds, takes a
/// write, opens again, and holds the same after a defragmentation has converted it.
///
/// Method: directories that the releases wrote, by `testing/kit/formats/make`. Each has a compacted
/// history, leases, a raft snapshot, and writes that are in the WAL only; from format 2 on, users.
/// Expectation: the responses of the release that wrote the directory.
final class StoreFormatsTest {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"1", "2", "2.1", "3.0"})
  void opensWhole(String format) throws Exception {
    unpack("format-" + format + ".zip");
    assertEquals(format, storedFormat());
    boolean hasUsers = !format.equals("1");
    RangeResponse newest = expected("newest.pb");
    // It sorts after all other keys.
    ByteString added = ByteString.copyFromUtf8("written later");
    // The second start finds the format as it was, and converts it.
    for (int start = 0; start < 3; start++) {
      try (EtcdServer server = EtcdServer.builder().dataDir(folder.resolve("data")).start()) {
        assertEquals(newest.getHeader().getClusterId(), server.clusterId());
        assertEquals(newest.getHeader().getMemberId(), server.memberId());
        ManagedChannel channel =
            NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        try {
          Channel root = hasUsers ? login(channel, "root") : channel;
          assertHistory(root, newest);
          assertLeases(root, newest);
          assertUsage(root);
          if (hasUsers) {
            assertPermissions(channel);
          }
          long revision =
              KVGrpc.newBlockingStub(root)
                  .put(PutRequest.newBuilder().setKey(added).build())
                  .getHeader()
                  .getRevision();
          assertEquals(newest.getHeader().getRevision() + start + 1, revision);
          assertEquals(start + 1, range(root, 0).getLast().getVersion());
          if (start == 1) {
            assertEquals(format, storedFormat());
            var _ =
                MaintenanceGrpc.newBlockingStub(root)
                    .defragment(DefragmentRequest.getDefaultInstance());
            assertEquals("3.0", storedFormat());
          }
        } finally {
          channel.shutdownNow();
        }
      }
    }
  }

  private void assertHistory(Channel root, RangeResponse newest) throws IOException {
    long revision = newest.getHeader().getRevision();
    HashKVResponse hash =
        MaintenanceGrpc.newBlockingStub(root)
            .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    assertEquals(
        Files.readString(folder.resolve("expected/hash")),
        Integer.toUnsignedString(hash.getHash()) + " " + hash.getCompactRevision());
    assertRows(newest, range(root, revision));
    assertRows(expected("oldest.pb"), range(root, hash.getCompactRevision()));
  }

  private static void assertUsage(Channel root) {
    List<KeyValue> live = range(root, 0);
    PrefixUsage total =
        InspectGrpc.newBlockingStub(root).usage(UsageRequest.getDefaultInstance()).getTotal();
    assertEquals(live.size(), total.getKeys());
    assertEquals(
        live.stream().mapToInt(kv -> kv.getKey().size() + kv.getValue().size()).sum(),
        total.getLiveBytes());
  }

  /// Row by row, so that a failure does not print megabytes.
  private static void assertRows(RangeResponse expected, List<KeyValue> found) {
    assertEquals(expected.getKvsCount(), found.size());
    for (int row = 0; row < found.size(); row++) {
      assertEquals(expected.getKvs(row), found.get(row));
    }
  }

  private static void assertLeases(Channel root, RangeResponse newest) {
    List<Long> granted = new ArrayList<>();
    for (KeyValue row : newest.getKvsList()) {
      if (row.getLease() != 0) {
        LeaseTimeToLiveResponse lease =
            LeaseGrpc.newBlockingStub(root)
                .leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder()
                        .setID(row.getLease())
                        .setKeys(true)
                        .build());
        assertEquals(List.of(row.getKey()), lease.getKeysList());
        assertTrue(lease.getTTL() > 0);
        granted.add(lease.getGrantedTTL());
      }
    }
    assertEquals(List.of(100_000L, 200_000L), granted);
  }

  private static void assertPermissions(Channel channel) {
    Channel app = login(channel, "app");
    RangeRequest allowed =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key/1")).build();
    assertEquals(
        "in the WAL only",
        KVGrpc.newBlockingStub(app).range(allowed).getKvs(0).getValue().toStringUtf8());
    StatusRuntimeException refusal =
        assertThrows(StatusRuntimeException.class, () -> range(app, 0));
    assertEquals(Status.Code.PERMISSION_DENIED, refusal.getStatus().getCode());
  }

  private static Channel login(Channel channel, String user) {
    String token =
        AuthGrpc.newBlockingStub(channel)
            .authenticate(
                AuthenticateRequest.newBuilder().setName(user).setPassword("secret").build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static List<KeyValue> range(Channel channel, long revision) {
    return KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build())
        .getKvsList();
  }

  private RangeResponse expected(String file) throws IOException {
    return RangeResponse.parseFrom(Files.readAllBytes(folder.resolve("expected/" + file)));
  }

  /// LMDB stores a small value right behind its key. Free pages may hold an earlier format.
  private String storedFormat() throws IOException {
    String file = Files.readString(folder.resolve("data/member/snap/db"), ISO_8859_1);
    return Stream.of("3.0", "2.1", "2", "1")
        .filter(format -> file.contains("format" + format))
        .findFirst()
        .orElseThrow();
  }

  /// Blocks of zeros become holes: most of a WAL segment is unused.
  private void unpack(String name) throws IOException {
    byte[] zeros = new byte[1 << 20];
    try (InputStream resource = getClass().getResourceAsStream(name);
        ZipInputStream zip = new ZipInputStream(resource)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = folder.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
          byte[] block = new byte[zeros.length];
          for (int length; (length = zip.readNBytes(block, 0, block.length)) > 0; ) {
            if (Arrays.equals(block, 0, length, zeros, 0, length)) {
              out.seek(out.getFilePointer() + length);
            } else {
              out.write(block, 0, length);
            }
          }
          out.setLength(out.getFilePointer());
        }
      }
    }
  }
}

package dev.etcdj.server.api.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.fuzz.FuzzTarget;
import dev.etcdj.server.fuzz.Samples;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The first byte of an input chooses the type of request. The rest is a body, in pieces.
public final class JsonTarget implements FuzzTarget {
  private final List<Message> requests = new ArrayList<>(Samples.requests());

  public JsonTarget() {
    var watch = WatchCreateRequest.newBuilder().addFilters(WatchCreateRequest.FilterType.NOPUT);
    requests.addFirst(WatchRequest.newBuilder().setCreateRequest(watch).build());
    requests.addFirst(MemberAddRequest.newBuilder().addPeerURLs("url").build());
    requests.addFirst(TxnRequest.getDefaultInstance());
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    for (Message request : requests) {
      byte[] type = {(byte) seeds.size()};
      byte[] json = new JsonEncoder().message(request).toByteArray();
      seeds.add(Bytes.concat(type, json));
    }
    // Our encoder writes no exponent.
    for (byte[] seed : List.copyOf(seeds)) {
      seeds.add(FuzzTarget.bytes(new String(seed, ISO_8859_1).replace("\"7\"", "7.0e12")));
    }
    String level = "{\"success\":[{\"request_txn\":";
    seeds.add(FuzzTarget.bytes("\0" + level.repeat(333) + "{}" + "}]}".repeat(333)));
    return seeds;
  }

  @Override
  public void parse(byte[] input) {
    if (input.length == 0) {
      return;
    }
    Message type = requests.get((input[0] & 0xff) % requests.size());
    JsonBody body = new JsonBody(32 << 10, 10_000);
    try {
      for (byte[] piece : FuzzTarget.split(Arrays.copyOfRange(input, 1, input.length))) {
        body.add(Unpooled.wrappedBuffer(piece));
        body.firstKey();
        for (byte[] json = body.next(); json != null; json = body.next()) {
          JsonDecoder.decode(json, type);
        }
      }
      body.complete();
      body.next();
    } catch (EtcdException malformed) {
      GatewayErrors.reply(malformed);
    }
  }

  /// Gson takes a buffer of 2 KiB for each object, and an object can have two bytes.
  @Override
  public long allocationPerByte() {
    return 4 << 10;
  }
}

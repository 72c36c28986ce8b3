package dev.etcdj.etcdctl.output;

import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.proto.etcdserverpb.RangeResponse;

/// The received message's bytes, without a newline. What the client has put together from a stream
/// has no such message, so this class builds one, as etcdctl does.
final class ProtobufPrinter extends Printer {
  private final Console console;

  ProtobufPrinter(Console console) {
    super("protobuf");
    this.console = console;
  }

  @Override
  void print(Answer<?> answer) {
    if (answer.received() != null) {
      console.message(answer.received());
    } else if (answer.response() instanceof GetResponse get) {
      var range = RangeResponse.newBuilder().setHeader(wire(get.header()));
      get.kvs().forEach(pair -> range.addKvs(wire(pair)));
      console.message(range.setMore(get.more()).setCount(get.count()).build());
    } else {
      throw unsupported();
    }
  }

  @Override
  public void watch(WatchResponse response) {
    WatchBatch.of(response).ifPresent(this::watch);
  }

  private void watch(WatchBatch batch) {
    var wire = dev.etcdj.proto.etcdserverpb.WatchResponse.newBuilder();
    wire.setHeader(wire(batch.header()));
    for (var event : batch.events()) {
      var added = wire.addEventsBuilder().setTypeValue(event.type().ordinal());
      added.setKv(wire(event.kv()));
      if (event.prevKv() != null) {
        added.setPrevKv(wire(event.prevKv()));
      }
    }
    console.message(
        wire.setCompactRevision(batch.compactRevision()).setCanceled(batch.canceled()).build());
  }

  private static dev.etcdj.proto.etcdserverpb.ResponseHeader wire(ResponseHeader header) {
    return dev.etcdj.proto.etcdserverpb.ResponseHeader.newBuilder()
        .setClusterId(header.clusterId())
        .setMemberId(header.memberId())
        .setRevision(header.revision())
        .setRaftTerm(header.raftTerm())
        .build();
  }

  private static dev.etcdj.proto.mvccpb.KeyValue wire(KeyValue pair) {
    return dev.etcdj.proto.mvccpb.KeyValue.newBuilder()
        .setKey(pair.key())
        .setCreateRevision(pair.createRevision())
        .setModRevision(pair.modRevision())
        .setVersion(pair.version())
        .setValue(pair.value())
        .setLease(pair.lease())
        .build();
  }
}

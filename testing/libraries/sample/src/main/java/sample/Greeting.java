package sample;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.server.embed.EtcdServer;

record Greeting(Client client) {
  void set(String text) {
    client.kv().put(ByteString.copyFromUtf8("greeting"), ByteString.copyFromUtf8(text)).join();
  }

  String get() {
    var key = ByteString.copyFromUtf8("greeting");
    return client.kv().get(key).join().kvs().getFirst().value().toStringUtf8();
  }

  static void main() throws Exception {
    try (var server = EtcdServer.builder().start();
        var client = Client.open(server.endpoint())) {
      new Greeting(client).set("hello from a program");
      IO.println(new Greeting(client).get());
    }
  }
}

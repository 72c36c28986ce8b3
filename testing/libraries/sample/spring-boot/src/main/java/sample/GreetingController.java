package sample;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import java.util.concurrent.CompletableFuture;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class GreetingController {
  private final Client etcd;

  GreetingController(Client etcd) {
    this.etcd = etcd;
  }

  @GetMapping("/greeting")
  CompletableFuture<String> greeting() {
    return etcd.kv()
        .get(ByteString.copyFromUtf8("greeting"))
        .thenApply(found -> found.kvs().getFirst().value().toStringUtf8());
  }
}
